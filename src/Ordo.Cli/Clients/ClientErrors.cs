using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Clients;

/// <summary>Turns the exceptions of the client library into the one line that a command prints.</summary>
internal static class ClientErrors
{
    public static string GetMessage(Exception failure)
    {
        var message = failure.Message.ReplaceLineEndings(" ");
        return failure switch
        {
            OrdoOutcomeUnknownException => $"The outcome is unknown: {message}",
            ArgumentException { ParamName: { } name } => message.Replace(
                $" (Parameter '{name}')",
                "",
                StringComparison.Ordinal
            ),
            _ => message,
        };
    }

    /// <summary>Generates an idempotency key, so that a retried request takes effect only once.</summary>
    public static string NewIdempotencyKey() => $"{IdempotencyKeyRules.ShortLivedPrefix}{Guid.NewGuid():N}";

    /// <summary>
    /// Adds the generated idempotency key to the error message. The user can safely repeat the command with that key.
    /// </summary>
    public static CommandException WithGeneratedKey(OrdoOutcomeUnknownException failure, string key) =>
        RequestFailedException.From(
            failure,
            $"{GetMessage(failure)} The idempotency key is {key}. It expires within an hour."
        );

    public static CommandException SequenceNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.SequenceNotFound, $"There is no sequence '{name}'.");

    public static CommandException TopicNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.TopicNotFound, $"There is no topic '{name}'.");

    public static CommandException NodeNotFound(string path) =>
        new RequestFailedException(OrdoErrorCode.NodeNotFound, $"There is no node '{path}'.");

    public static CommandException UserNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.NotFound, $"There is no user '{name}'.");
}
