using Ordo.Client;
using Ordo.CommandLine;
using Ordo.StateMachine;

namespace Ordo.Cli.Clients;

/// <summary>Turns the exceptions of the client library into the one line that a command prints.</summary>
internal static class ClientErrors
{
    /// <summary>Whether the exception reports a failed call, or an argument that the client library rejected.</summary>
    public static bool IsClientError(Exception failure) =>
        failure is OrdoException
        || (failure is ArgumentException && failure.Source == typeof(OrdoClient).Assembly.GetName().Name);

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
        new($"{GetMessage(failure)} The idempotency key is {key}. It expires within an hour.");

    /// <param name="kind">"sequence", "topic" or "node".</param>
    public static CommandException NotFound(string kind, string name) => new($"There is no {kind} '{name}'.");
}
