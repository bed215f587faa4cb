using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary><c>ordo systems chord client [ADDR]</c>: the interactive client.</summary>
internal static class ClientCommand
{
    public static CliCommand Create()
    {
        var address = ChordArguments.CreateOptionalAddressArgument("The registry or node to connect to at startup.");
        var command = new CliCommand(
            "client",
            "Runs an interactive client. Its commands are connect <ip>:<port>, get_info, save \"<key>\" <text>, "
                + "find <key>, remove <key> and quit. The client can also connect to the registries and nodes of "
                + "the original course project.",
            "ordo systems chord client",
            "ordo systems chord client 127.0.0.1:5001",
            "printf 'save \"Kazan\" a text\\nfind Kazan\\n' | ordo systems chord client 127.0.0.1:5001"
        )
        {
            address,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                using var signals = new ShutdownSignals();
                using var client = new InteractiveClient(StandardInput.Reader, Console.Out);
                await client.RunAsync(parseResult.GetValue(address)?.ToString(), signals.ShutdownToken);
                return 0;
            }
        );
        return command;
    }
}
