using System.Diagnostics.CodeAnalysis;

namespace Ordo.Systems.Labs.Broker.Core;

/// <summary>The routing rules of the broker, without I/O.</summary>
/// <remarks>
/// The broker acknowledges each line from a client immediately, and forwards it to the workers. Their results go to all
/// clients. A chat line, which is any line without a <see cref="RequestKeyword"/>, also goes to all clients.
/// </remarks>
internal static class MessageRouter
{
    private static readonly byte[] AcknowledgmentBytes = MessageText.Encode(MessageText.Acknowledgment);
    private static readonly BrokerEffect.Reject NoEnvelope = new(
        "It lacks the envelope of a request. Use a REQ socket."
    );
    private static readonly BrokerEffect.Reject NotOneFrame = new("It has several frames. Send only one.");
    private static readonly BrokerEffect.Reject NotText = new("It is empty or not valid UTF-8.");

    /// <summary>
    /// Handles a message that a client sent to the client_inputs port. The message starts with the frames that route
    /// the reply back to the client.
    /// </summary>
    public static IEnumerable<BrokerEffect> HandleClientMessage(byte[][] message)
    {
        if (!ReplyEnvelope.TrySplit(message, out var envelope, out var body))
        {
            yield return NoEnvelope;
            yield break;
        }

        yield return new BrokerEffect.ReplyToClient(envelope.Wrap(AcknowledgmentBytes));
        if (body is not [var line])
        {
            yield return NotOneFrame;
            yield break;
        }

        yield return new BrokerEffect.PrintLine($"Received request: {MessageText.FormatAsPythonBytes(line)}");
        if (!TryDecodePublishable(line, out _))
        {
            yield return NotText;
            yield break;
        }

        yield return new BrokerEffect.PublishToWorkers(line);
        if (RequestKeyword.MatchPrefix(line) is null)
        {
            yield return new BrokerEffect.PublishToClients(line);
        }
        else
        {
            yield return new BrokerEffect.PrintLine("found keywords");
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
            : [message.Length == 1 ? NotText : NotOneFrame];

    /// <summary>
    /// Decodes a message, or returns false if it is empty or not valid UTF-8. Publishing such a message could crash
    /// the original clients and workers.
    /// </summary>
    private static bool TryDecodePublishable(byte[] message, [NotNullWhen(true)] out string? text)
    {
        text = message.Length == 0 ? null : MessageText.TryDecode(message);
        return text is not null;
    }
}
