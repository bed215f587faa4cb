using System.CommandLine;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Sequences;

/// <summary><c>ordo client</c>: requests one ID for each line that says "get", from a terminal or a pipe.</summary>
internal static class InteractiveClientCommand
{
    private const string Prompt = "Type 'get' to trigger get_id() or 'quit' to exit: ";

    public static CliCommand Create()
    {
        var sequence = new Option<string>("--sequence")
        {
            Description = "The sequence that issues the IDs.",
            HelpName = "NAME",
            CustomParser = CliOptions.CreateValidatingParser(NameArgument.ValidateSequenceName),
            DefaultValueFactory = _ => "default",
        };
        var command = new CliCommand(
            "client",
            "Requests one ID each time you type 'get', until you type 'quit'. "
                + "Each request has its own idempotency key, so a retry does not issue a second ID.",
            "ordo client",
            "printf 'get\\nget\\nquit\\n' | ordo client --sequence tickets"
        )
        {
            sequence,
        };
        command.SetAction(parsed => RunAsync(parsed, parsed.GetRequiredValue(sequence)));
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, string sequence)
    {
        var connection = parsed.GetConnection();
        using var client = ClientFactory.CreateForCommand(connection);
        var exitCode = 0;
        while (true)
        {
            (parsed.WantsJson ? Console.Error : Console.Out).Write(Prompt);
            var line = StandardInput.Reader.ReadLine()?.Trim();
            if (line is null or "quit")
            {
                return exitCode;
            }

            if (line != "get")
            {
                continue;
            }

            // A failure does not end the command, because the user may try again.
            var key = ClientErrors.NewIdempotencyKey();
            try
            {
                await ClientFactory.ConnectAsync(client, connection);
                var ids = await client.GetSequence(sequence).NextRangeAsync(count: 1, key);
                parsed.PrintResult($"Received id: {ids.First}", ids.ToProto(sequence, hasKey: false));
            }
            catch (OrdoException failure)
            {
                var error = failure is OrdoOutcomeUnknownException unknown
                    ? ClientErrors.WithGeneratedKey(unknown, key)
                    : RequestFailedException.From(failure);
                JsonOutput.PrintFailure(error, parsed.WantsJson, parsed.WantsInt64AsString);
                exitCode = error.ExitCode;
            }
        }
    }
}
