using System.Buffers;

namespace Ordo.Server.Multiplexing;

/// <summary>What the first bytes of a connection say about its protocol.</summary>
internal enum DetectedProtocol
{
    Undetermined, // All bytes so far are the beginning of HTTP/2's preface; there are too few to tell.
    Http1, // Anything that is not HTTP/2's preface: a request of HTTP/1.1, or bytes that HTTP/1.1 answers with a 400.
    Http2,
}

/// <summary>Tells HTTP/2 with prior knowledge from HTTP/1.1 by the preface that opens it (RFC 9113 §3.4).</summary>
/// <remarks>
/// Requests of HTTP/1.1 differ from the preface in their first two bytes, so that they are told at once.
/// </remarks>
internal static class Http2Preface
{
    private static ReadOnlySpan<byte> PrefaceBytes => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8;

    public static DetectedProtocol DetectProtocol(in ReadOnlySequence<byte> bytes)
    {
        var preface = PrefaceBytes;
        foreach (var segment in bytes)
        {
            var count = Math.Min(segment.Length, preface.Length);
            if (!segment.Span[..count].SequenceEqual(preface[..count]))
            {
                return DetectedProtocol.Http1;
            }

            preface = preface[count..];
        }

        return preface.IsEmpty ? DetectedProtocol.Http2 : DetectedProtocol.Undetermined;
    }
}
