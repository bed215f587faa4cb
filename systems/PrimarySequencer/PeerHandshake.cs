using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Ordo.Systems.PrimarySequencer.Core;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The line of text with which each end of a peer connection states its number and its settings.</summary>
/// <remarks>An HTTP server responds to any line, so a server of the original project is recognized at once.</remarks>
internal sealed class PeerHandshake(OrderingProtocol protocol, IdServerNodeSettings settings)
{
    private const string Prefix = "ordo-primary/1 ";
    private const int MaxLineBytes = 128;

    public byte[] Encode() => Encoding.ASCII.GetBytes($"{FormatLine(settings.ServerNumber)}\n");

    /// <summary>Returns whether a line comes from a program other than an Ordo server.</summary>
    public static bool IsForeign(string line) => !line.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns the number of the peer that sent a line, or null if it is no peer of this cluster.</summary>
    public int? IdentifyPeer(string line)
    {
        foreach (var peer in settings.PeerNumbers)
        {
            if (line == FormatLine(peer))
            {
                return peer;
            }
        }

        return null;
    }

    /// <summary>Reads the other end's line. A line that is too long is truncated.</summary>
    /// <exception cref="IOException">The connection ended first.</exception>
    public static async Task<string> ReadLineAsync(PipeReader input, CancellationToken cancellation)
    {
        while (true)
        {
            var result = await input.ReadAsync(cancellation);
            var received = result.Buffer.Slice(0, Math.Min(result.Buffer.Length, MaxLineBytes));
            var newline = received.PositionOf((byte)'\n');
            if (newline is not null || received.Length == MaxLineBytes)
            {
                var end = newline is { } position ? received.GetPosition(1, position) : received.End;
                var line = Encoding.ASCII.GetString(received.Slice(0, end)).TrimEnd();
                input.AdvanceTo(end);
                return line;
            }

            input.AdvanceTo(received.Start, received.End);
            if (result.IsCompleted)
            {
                throw new EndOfStreamException("The connection ended during the handshake.");
            }
        }
    }

    private string FormatLine(int server) =>
        $"{Prefix}server={server} servers={settings.ServerCount} protocol={protocol}";
}
