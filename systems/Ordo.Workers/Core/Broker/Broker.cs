using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.Core.Broker;

/// <summary>
/// The routing rules of the broker, without I/O. This project's docs/BROKER.md describes the protocol.
/// </summary>
/// <remarks>
/// The broker acknowledges each line immediately, and forwards it to the workers or to all clients. It forwards the
/// workers' results to all clients.
/// </remarks>
/// <param name="echoAll">Whether requests are also published to the clients.</param>
internal sealed class Broker(bool echoAll)
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);

    /// <summary>Handles a message from the client_inputs port, including its routing frames.</summary>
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

    /// <summary>Handles a message from the worker_outputs port.</summary>
    public static IEnumerable<BrokerEffect> HandleWorkerMessage(byte[][] message) =>
        message is [var response] && TryDecodePublishable(response, out var text)
            ?
            [
                new BrokerEffect.PrintLine(MessageText.SanitizeForConsole(text)),
                new BrokerEffect.PublishToClients(response),
            ]
            : [];

    /// <summary>Accepts only non-empty UTF-8 text, because other implementations may crash on anything else.</summary>
    private static bool TryDecodePublishable(byte[] message, [NotNullWhen(true)] out string? text)
    {
        text = message.Length == 0 ? null : MessageText.TryDecode(message);
        return text is not null;
    }
}
