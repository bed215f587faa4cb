using System.Text;
using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>
/// Writes ZeroMQ messages and the broker's actions as text. Spaces separate frames, and <c>_</c> is an empty frame. For
/// example, <c>1 _ ack</c> is a message with three frames.
/// </summary>
internal static class BrokerMessageTextNotation
{
    public static byte[][] ParseFrames(string text) =>
        [.. text.Split(' ').Select(frame => frame == "_" ? [] : Encoding.UTF8.GetBytes(frame))];

    public static string FormatFrames(IEnumerable<byte[]> frames) =>
        string.Join(' ', frames.Select(frame => frame.Length == 0 ? "_" : Encoding.UTF8.GetString(frame)));

    public static string FormatEffect(BrokerEffect effect) =>
        effect switch
        {
            BrokerEffect.ReplyToClient(var frames) => $"client {FormatFrames(frames)}",
            BrokerEffect.PublishToClients(var text) => $"clients {Encoding.UTF8.GetString(text)}",
            BrokerEffect.PublishToWorkers(var line) => $"workers {Encoding.UTF8.GetString(line)}",
            BrokerEffect.PrintLine(var line) => $"console {line}",
            BrokerEffect.Reject(var reason) => $"reject {reason}",
            _ => throw new InvalidOperationException($"{effect}"),
        };
}
