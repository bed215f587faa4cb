using System.Buffers;

namespace Ordo.Server.Multiplexing;

/// <summary>The protocol that the first bytes of a connection indicate.</summary>
internal enum DetectedProtocol
{
    Undetermined, // The bytes so far are an incomplete HTTP/2 preface.
    Http1, // Anything other than the HTTP/2 preface. The HTTP/1.1 parser rejects invalid input with status 400.
    Http2,
}

/// <summary>Distinguishes cleartext HTTP/2 from HTTP/1.1 by the connection preface (RFC 9113, section 3.4).</summary>
/// <remarks>Common HTTP/1.1 methods differ from the preface within two bytes, so detection adds no delay.</remarks>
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
