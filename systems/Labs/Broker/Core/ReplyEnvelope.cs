using System.Diagnostics.CodeAnalysis;

namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>The frames that route a reply to the sender of a request, including the empty delimiter frame.</summary>
/// <remarks>
/// See ZeroMQ RFC 28/REQREP. The ROUTER socket adds the first frame, which identifies the connection. A REQ peer adds
/// the delimiter, preceded by a request ID if it uses ZMQ_REQ_CORRELATE.
/// </remarks>
internal sealed record ReplyEnvelope(byte[][] RoutingFrames)
{
    /// <summary>
    /// The maximum number of frames in an envelope. It is enough for the connection ID, a request ID and the IDs that a
    /// few proxies add. RFC 28 itself specifies no limit.
    /// </summary>
    private const int MaxFrames = 8;

    /// <summary>Splits a message from a ROUTER socket into its envelope and its body.</summary>
    /// <returns>False if the message has no valid envelope. A REP socket also drops such messages.</returns>
    public static bool TrySplit(
        byte[][] message,
        [NotNullWhen(true)] out ReplyEnvelope? envelope,
        [NotNullWhen(true)] out byte[][]? body
    )
    {
        for (var index = 1; index < message.Length - 1 && index < MaxFrames; index++)
        {
            if (message[index].Length == 0)
            {
                envelope = new ReplyEnvelope(message[..(index + 1)]);
                body = message[(index + 1)..];
                return true;
            }
        }

        (envelope, body) = (null, null);
        return false;
    }

    /// <summary>Builds a reply by putting the routing frames before a body.</summary>
    public byte[][] Wrap(params byte[][] body) => [.. RoutingFrames, .. body];
}
