using System.CommandLine;
using Ordo.Cli.Api;
using Ordo.Cli.Clients;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo client</c>: asks for one id at a time, as typed. It works in a terminal and with piped input.
/// </summary>
internal static class InteractiveClientCommand
{
    private const string Prompt = "Type 'get' to trigger get_id() or 'quit' to exit: ";

    public static CliCommand Create()
    {
        var sequence = new Option<string>("--sequence")
        {
            Description = "The sequence that the ids come from.",
            HelpName = "NAME",
            CustomParser = CliOptions.CreateValidatingParser(NameArgument.ValidateSequenceName),
            DefaultValueFactory = _ => "default",
        };
        var servers = ServerOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "client",
            "Asks for one id at a time, as typed: 'get' or 'quit'. Each sends a key of its own, so that it counts once although it is sent again when an answer is lost.",
            "ordo client",
            "printf 'get\\nget\\nquit\\n' | ordo client --sequence tickets"
        )
        {
            sequence,
            servers,
            json,
        };
        command.SetAction(parsed =>
            RunAsync(
                parsed.GetServers(servers),
                parsed.GetRequiredValue(sequence),
                parsed.GetValue(json),
                StandardInput.Reader,
                Console.Out
            )
        );
        return command;
    }

    private static async Task<int> RunAsync(
        IReadOnlyList<ApiServerAddress> servers,
        string sequence,
        bool json,
        TextReader input,
        TextWriter output
    )
    {
        await using var client = new FailFastOrdoClient(servers);
        var failed = false;
        while (true)
        {
            (json ? Console.Error : output).Write(Prompt);
            if (input.ReadLine() is not { } line || line.Trim() == "quit")
            {
                break;
            }

            if (line.Trim() != "get")
            {
                continue;
            }

            try
            {
                var key = ApiRequest.NewIdempotencyKey();
                var issued = new IssuedIds(sequence, await client.NextAsync(sequence, count: 1, key), key);
                output.WriteLine(json ? issued.ToJson() : $"Received id: {issued.Ids.First}");
            }
            catch (CommandException failure)
            {
                // The user is still there and may ask again.
                StandardError.WriteLine(failure.Message);
                failed = true;
            }
        }

        return failed ? CommandException.FailureExitCode : 0;
    }
}
