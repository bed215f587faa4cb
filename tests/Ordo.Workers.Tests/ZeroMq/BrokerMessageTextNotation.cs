using System.Text;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>
/// What machines are told and say, as short texts: frames with blanks between, <c>_</c> for an empty one.
/// </summary>
internal static class BrokerMessageTextNotation
{
    /// <summary>Frames from their text.</summary>
    public static byte[][] ParseFrames(string text) =>
        [.. text.Split(' ').Select(frame => frame == "_" ? [] : Encoding.UTF8.GetBytes(frame))];

    /// <summary>Frames as text.</summary>
    public static string FormatFrames(IEnumerable<byte[]> frames) =>
        string.Join(' ', frames.Select(frame => frame.Length == 0 ? "_" : Encoding.UTF8.GetString(frame)));

    /// <summary>What a broker wants done.</summary>
    public static string FormatEffect(BrokerEffect effect) =>
        effect switch
        {
            BrokerEffect.ReplyToClient(var frames) => $"client {FormatFrames(frames)}",
            BrokerEffect.PublishToClients(var text) => $"clients {Encoding.UTF8.GetString(text)}",
            BrokerEffect.PublishToWorkers(var line) => $"workers {Encoding.UTF8.GetString(line)}",
            BrokerEffect.PrintLine(var line) => $"console {line}",
            _ => throw new InvalidOperationException($"{effect}"),
        };
}
