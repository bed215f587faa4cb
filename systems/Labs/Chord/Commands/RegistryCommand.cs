using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.Systems.Labs.Chord.Registry;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>
/// <c>ordo systems chord registry ADDR M</c>: assigns IDs to nodes and lists the registered nodes.
/// </summary>
internal static class RegistryCommand
{
    public static CliCommand Create()
    {
        var address = ChordArguments.CreateListenAddressArgument(
            "The address to listen on. The default host is 127.0.0.1."
        );
        var bits = ChordArguments.CreateIdBitsArgument();
        var data = new Option<string?>("--data")
        {
            Description =
                "The directory where the registry keeps its list of nodes across restarts. The default is "
                + "./ordo-data/chord-registry-PORT. Without --data, the registry starts a new ring if no listed "
                + "node responds at startup.",
            HelpName = "DIR",
        };
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "registry",
            "Runs a registry, which assigns node IDs, supplies finger tables and removes failed nodes. Ctrl-C "
                + "stops the registry, and the nodes keep running.",
            "ordo systems chord registry 127.0.0.1:5000 5",
            "ordo systems chord registry 5000 5",
            "ordo systems chord registry 0.0.0.0:5000 16 --data /var/lib/chord"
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

    /// <summary>Runs the registry until a shutdown signal, cancellation, or the exit of the parent process.</summary>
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
            $"registry listening on {options.Address} with {1L << options.IdBits} possible node IDs. It "
            + $"stores its list of nodes in '{options.DataDirectory}'.";
        if (exitOnStdinClose)
        {
            // The parent process waits for this line on standard output.
            printer.EnqueueLine(listeningMessage);
        }
        else
        {
            StandardError.WriteLine(listeningMessage);
        }

        await await Task.WhenAny(stopped.Task, server.NodeMonitorExitTask);
        printer.EnqueueLine(ProtocolStrings.ShuttingDownMessage);
        return 0;
    }
}
