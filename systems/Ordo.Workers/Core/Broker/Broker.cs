using System.Diagnostics.CodeAnalysis;

namespace Ordo.Workers.Core.Broker;

/// <summary>
/// The routing rules of the broker, without I/O. This project's <c>docs/BROKER.md</c> describes the protocol.
/// </summary>
/// <remarks>
/// Clients send lines of text, and the broker acknowledges each line immediately. A request, such as "isprime 7", goes
/// to the workers. Any other line goes to all clients, and so do the workers' results.
/// </remarks>
/// <param name="echoAll">Whether requests are also published to the clients.</param>
internal sealed class Broker(bool echoAll)
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);

    /// <summary>
    /// Handles a message that a client sent to the client_inputs port. The message starts with the frames that route
    /// the reply back to the client.
    /// </summary>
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

    /// <summary>Handles a result that a worker sent to the worker_outputs port.</summary>
    public static IEnumerable<BrokerEffect> HandleWorkerMessage(byte[][] message) =>
        message is [var response] && TryDecodePublishable(response, out var text)
            ?
            [
                new BrokerEffect.PrintLine(MessageText.SanitizeForConsole(text)),
                new BrokerEffect.PublishToClients(response),
            ]
            : [];

    /// <summary>
    /// Decodes a message, or returns false if it is empty or not valid UTF-8. Publishing such a message could crash
    /// non-Ordo clients and workers.
    /// </summary>
    private static bool TryDecodePublishable(byte[] message, [NotNullWhen(true)] out string? text)
    {
        text = message.Length == 0 ? null : MessageText.TryDecode(message);
        return text is not null;
    }
}
