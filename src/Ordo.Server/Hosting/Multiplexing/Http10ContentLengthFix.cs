using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Ordo.Server.FlowControl;

namespace Ordo.Server.Multiplexing;

/// <summary>Adds <c>Content-Length: 0</c> to an HTTP/1.0 POST or PUT request that declares no length.</summary>
/// <remarks>
/// Such a request has no body (RFC 9112, section 6.3), but Kestrel rejects it with status 400 before any middleware
/// runs. By default, nginx forwards every POST without a body in this form. The header is added only if the first read
/// of a connection contains exactly one complete request. The connection is closed after the response.
/// </remarks>
internal static class Http10ContentLengthFix
{
    private const string RequestLineSuffix = " HTTP/1.0\r\n";
    private const string EndOfHeadersMarker = "\r\n\r\n";

    /// <exception cref="ConnectionResetException">The client has disconnected.</exception>
    public static void Apply(ConnectionContext connection)
    {
        var (input, output) = (connection.Transport.Input, connection.Transport.Output);
        if (!input.TryRead(out var read))
        {
            return;
        }

        var request = AddContentLength(read.Buffer);
        input.AdvanceTo(request is null ? read.Buffer.Start : read.Buffer.End);
        if (request is not null)
        {
            connection.Transport = new DuplexPipe(PipeReader.Create(new ReadOnlySequence<byte>(request)), output);
        }
    }

    private static byte[]? AddContentLength(in ReadOnlySequence<byte> bytes)
    {
        if (bytes.FirstSpan.IndexOf("HTTP/1.0"u8) < 0)
        {
            return null;
        }

        var text = Encoding.Latin1.GetString(bytes);
        var headersStart = text.IndexOf('\n', StringComparison.Ordinal) + 1;
        return
            text[..headersStart].EndsWith(RequestLineSuffix, StringComparison.Ordinal)
            && (text.StartsWith("POST ", StringComparison.Ordinal) || text.StartsWith("PUT ", StringComparison.Ordinal))
            && text.IndexOf(EndOfHeadersMarker, StringComparison.Ordinal) == text.Length - EndOfHeadersMarker.Length
            && !text.Contains("\nContent-Length:", StringComparison.OrdinalIgnoreCase)
            && !text.Contains("\nTransfer-Encoding:", StringComparison.OrdinalIgnoreCase)
            ? Encoding.Latin1.GetBytes(text.Insert(headersStart, "Content-Length: 0\r\nConnection: close\r\n"))
            : null;
    }
}
