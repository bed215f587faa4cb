using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.Core.Broker;

/// <summary>What a broker does with each message; nothing waits for anything.</summary>
/// <remarks>
/// A line is acknowledged at once and goes on to the workers or to all clients, and what the workers publish goes to
/// all clients.
/// </remarks>
/// <param name="echoesAll">Whether the clients are shown the requests, too.</param>
internal sealed class Broker(bool echoesAll)
{
    private static readonly byte[] Acknowledgement = Lines.ToBytes(Lines.Acknowledgement);

    /// <summary>A message came on client_inputs, the connection and the way back before it.</summary>
    public IEnumerable<BrokerEffect> FromClient(byte[][] message)
    {
        if (!Envelope.TrySplit(message, out var back, out var body))
        {
            yield break;
        }

        yield return new BrokerEffect.ToClient(back.Enclose(Acknowledgement));
        if (body is not [var line])
        {
            yield break;
        }

        yield return new BrokerEffect.Say($"Received request: {Lines.ToPython(line)}");
        if (!IsFit(line, out _))
        {
            yield break;
        }

        var isRequest = Keyword.Of(line) is not null;
        if (!isRequest || echoesAll)
        {
            yield return new BrokerEffect.ToClients(line);
        }

        if (isRequest)
        {
            yield return new BrokerEffect.Say("found keywords");
            yield return new BrokerEffect.ToWorkers(line);
        }
    }

    /// <summary>A message came on worker_outputs.</summary>
    public static IEnumerable<BrokerEffect> FromPublisher(byte[][] message) =>
        message is [var answer] && IsFit(answer, out var text)
            ? [new BrokerEffect.Say(Lines.Shown(text)), new BrokerEffect.ToClients(answer)]
            : [];

    /// <summary>
    /// Whether a message may be published: who receives it decodes it, and many would not survive what is no text.
    /// </summary>
    private static bool IsFit(byte[] message, [NotNullWhen(true)] out string? text)
    {
        text = message.Length == 0 ? null : Lines.TryRead(message);
        return text is not null;
    }
}
