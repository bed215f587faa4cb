using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.Core.Broker;

/// <summary>What a broker does with each message; nothing waits for anything.</summary>
/// <remarks>
/// A line is acknowledged at once and goes on to the workers or to all clients, and what the workers publish goes to
/// all clients.
/// </remarks>
/// <param name="echoAll">Whether the clients are shown the requests, too.</param>
internal sealed class Broker(bool echoAll)
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);

    /// <summary>A message came on client_inputs, the connection and the way back before it.</summary>
    public IEnumerable<BrokerEffect> HandleClientMessage(byte[][] message)
    {
        if (!ReplyEnvelope.TrySplit(message, out var envelope, out var body))
        {
            yield break;
        }

        yield return new BrokerEffect.ReplyToClient(envelope.Wrap(AcknowledgmentBytes));
        if (body is not [var line])
        {
            yield break;
        }

        yield return new BrokerEffect.PrintLine($"Received request: {MessageText.FormatAsPythonBytes(line)}");
        if (!TryDecodePublishable(line, out _))
        {
            yield break;
        }

        var isRequest = RequestKeyword.MatchPrefix(line) is not null;
        if (!isRequest || echoAll)
        {
            yield return new BrokerEffect.PublishToClients(line);
        }

        if (isRequest)
        {
            yield return new BrokerEffect.PrintLine("found keywords");
            yield return new BrokerEffect.PublishToWorkers(line);
        }
    }

    /// <summary>A message came on worker_outputs.</summary>
    public static IEnumerable<BrokerEffect> HandleWorkerMessage(byte[][] message) =>
        message is [var response] && TryDecodePublishable(response, out var text)
            ?
            [
                new BrokerEffect.PrintLine(MessageText.SanitizeForConsole(text)),
                new BrokerEffect.PublishToClients(response),
            ]
            : [];

    /// <summary>
    /// Whether a message may be published: who receives it decodes it, and many would not survive what is no text.
    /// </summary>
    private static bool TryDecodePublishable(byte[] message, [NotNullWhen(true)] out string? text)
    {
        text = message.Length == 0 ? null : MessageText.TryDecode(message);
        return text is not null;
    }
}
