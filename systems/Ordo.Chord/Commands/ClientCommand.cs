using Ordo.Chord.Client;
using Ordo.CommandLine;

namespace Ordo.Chord.Commands;

/// <summary><c>ordo chord client [ADDR]</c>: the interactive client.</summary>
internal static class ClientCommand
{
    public static CliCommand Create()
    {
        var address = ChordArguments.CreateOptionalAddressArgument("What to connect to first: a registry or a node.");
        var command = new CliCommand(
            "client",
            "Reads lines and asks the registry or a node: connect <ip>:<port>, get_info, save \"<key>\" <text>, find <key>, remove <key>, quit. It talks to registries and nodes of other implementations too.",
            "ordo chord client",
            "ordo chord client 127.0.0.1:5001",
            "printf 'save \"Kazan\" a text\\nfind Kazan\\n' | ordo chord client 127.0.0.1:5001"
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
