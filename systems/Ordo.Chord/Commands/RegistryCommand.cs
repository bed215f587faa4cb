using System.CommandLine;
using Ordo.Chord.Legacy;
using Ordo.Chord.Registry;
using Ordo.CommandLine;
using Ordo.Systems;

namespace Ordo.Chord.Commands;

/// <summary>
/// <c>ordo chord registry ADDR M</c>: assigns IDs to nodes and lists the registered nodes.
/// </summary>
internal static class RegistryCommand
{
    public static CliCommand Create()
    {
        var address = ChordArguments.CreateListenAddressArgument("Where to listen; a port alone is one of 127.0.0.1.");
        var bits = ChordArguments.CreateIdBitsArgument();
        var data = new Option<string?>("--data")
        {
            Description =
                "The directory of the table, which a restart goes on with. Without it, ./ordo-data/chord-registry-PORT, and a ring of which no node answers any more is begun anew.",
            HelpName = "DIR",
        };
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "registry",
            "Hands out the places of a ring to nodes, tells them who is there, and takes out those that died. Ctrl-C ends it; the nodes go on without it.",
            "ordo chord registry 127.0.0.1:5000 5",
            "ordo chord registry 5000 5",
            "ordo chord registry 0.0.0.0:5000 16 --data /var/lib/chord"
        )
        {
            address,
            bits,
            data,
            childOption,
        };
        command.SetAction(
            (parseResult, stop) =>
                RunAsync(
                    CreateOptions(
                        parseResult.GetRequiredValue(address),
                        parseResult.GetRequiredValue(bits),
                        parseResult.GetValue(data)
                    ),
                    parseResult.InvocationConfiguration.Output,
                    parseResult.GetValue(childOption),
                    stop
                )
        );
        return command;
    }

    private static RegistryOptions CreateOptions(HostAndPort address, int bits, string? data) =>
        new(address, bits, data ?? Path.Combine("ordo-data", $"chord-registry-{address.Port}"))
        {
            ResetIfAllNodesDead = data is null,
        };

    /// <summary>Runs until a signal, until the token fires, or until nobody is left who wants it.</summary>
    private static async Task<int> RunAsync(
        RegistryOptions options,
        TextWriter output,
        bool exitOnStdinClose,
        CancellationToken stop
    )
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var signals = new ShutdownSignals(() => stopped.TrySetResult(), ignoreTerminalSignals: exitOnStdinClose);
        using var linkedStop = CancellationTokenSource.CreateLinkedTokenSource(
            stop,
            ParentWatcher.CreateStdinClosedToken(exitOnStdinClose)
        );
        await using var stopRegistration = linkedStop.Token.Register(() => stopped.TrySetResult());
        await using var printer = new LinePrinter(output);
        await using var server = await RegistryServer.StartAsync(options, printer.EnqueueLine, StandardError.WriteLine);
        var listeningMessage =
            $"the registry of {1L << options.IdBits} places listens on {options.Address}; its table is in '{options.DataDirectory}'.";
        if (exitOnStdinClose)
        {
            printer.EnqueueLine(listeningMessage); // Whoever started it waits for that.
        }
        else
        {
            StandardError.WriteLine(listeningMessage);
        }

        await await Task.WhenAny(stopped.Task, server.NodeMonitorExitTask);
        printer.EnqueueLine(LegacyProtocolStrings.ShuttingDownMessage);
        return 0;
    }
}
