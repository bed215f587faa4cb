using Ordo.Client;
using Ordo.CommandLine;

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

    public static CommandException SequenceNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.SequenceNotFound, $"There is no sequence '{name}'.");

    public static CommandException TopicNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.TopicNotFound, $"There is no topic '{name}'.");

    public static CommandException NodeNotFound(string path) =>
        new RequestFailedException(OrdoErrorCode.NodeNotFound, $"There is no node '{path}'.");

    public static CommandException UserNotFound(string name) =>
        new RequestFailedException(OrdoErrorCode.NotFound, $"There is no user '{name}'.");
}
