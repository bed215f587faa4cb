using System.Text;

namespace Ordo.Systems.Shared.Peers;

/// <summary>The two lines that start a connection: the dialer's request and the listener's response.</summary>
/// <remarks>
/// The handshake detects wrong addresses, different settings and servers of the original projects. It does not
/// authenticate anyone. It is text, because an HTTP server responds to any line and is thus recognized at once.
/// </remarks>
internal static class PeerHandshake
{
    public const string Accepted = Prefix + "accepted";
    public const string Rejected = Prefix + "rejected";

    private const string Prefix = "ordo-peer/1 ";
    private const int MaxLineBytes = 256;

    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static string FormatRequest(string protocolName, int from, int to) =>
        $"{Prefix}{protocolName} from={from} to={to}";

    public static ValueTask WriteLineAsync(Stream stream, string line, CancellationToken cancellation) =>
        stream.WriteAsync(Encoding.ASCII.GetBytes($"{line}\n"), cancellation);

    /// <summary>Reads the other end's line, and nothing beyond it.</summary>
    /// <returns>
    /// The line, or null as soon as the input cannot be a handshake. Some original servers never send a line feed.
    /// </returns>
    /// <exception cref="EndOfStreamException">The other end closed the connection first.</exception>
    public static async Task<string?> ReadLineAsync(Stream stream, CancellationToken cancellation)
    {
        var line = new byte[MaxLineBytes];
        for (var index = 0; index < line.Length; index++)
        {
            await stream.ReadExactlyAsync(line.AsMemory(index, 1), cancellation);
            if (index < Prefix.Length && line[index] != Prefix[index])
            {
                return null;
            }

            if (line[index] == '\n')
            {
                return Encoding.ASCII.GetString(line, 0, index);
            }
        }

        return null;
    }
}
