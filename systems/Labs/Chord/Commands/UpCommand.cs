using System.CommandLine;
using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>
/// <c>ordo systems chord up</c>: runs a ring on this machine. Each node is a separate process, so that it can be killed.
/// </summary>
internal static class UpCommand
{
    private const int MaxNodes = 64;
    private const int DefaultNodeCount = 6;
    private const int DefaultBasePort = 5000;
    private const int DefaultIdBits = 5;
    private const string LoopbackHost = "127.0.0.1";

    public static CliCommand Create()
    {
        var nodes = CliOptions.IntegerOption(
            "--nodes",
            $"The number of nodes. Default {DefaultNodeCount}.",
            1,
            MaxNodes
        );
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            "The registry's port. The nodes use the next ports, followed by their web pages. "
                + $"Default {DefaultBasePort}.",
            1,
            ushort.MaxValue - (2 * MaxNodes)
        );
        var bits = CliOptions.IntegerOption(
            "--bits",
            $"The length of the registry's IDs. Default {DefaultIdBits}.",
            1,
            IdSpace.MaxRegistryBits
        );
        var noRegistry = new Option<bool>("--no-registry")
        {
            Description = "Run the protocol of the Chord paper, with 160-bit IDs and no registry.",
        };
        var replicas = CliOptions.IntegerOption("--replicas", "How many nodes hold each key. Default 3.", 1, 16);
        var json = CliOptions.JsonOption();
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "up",
            "Starts a registry and its nodes. Each node is a process with a web page. Ctrl-C stops all "
                + "nodes and discards their keys.",
            "ordo systems chord up",
            "ordo systems chord up --nodes 8 --no-registry"
        )
        {
            nodes,
            basePort,
            bits,
            noRegistry,
            replicas,
            json,
            childOption,
        };
        command.SetAction(
            (parseResult, _) =>
                RunAsync(
                    new LaunchPlan(
                        (int)(parseResult.GetValue(nodes) ?? DefaultNodeCount),
                        (int)(parseResult.GetValue(basePort) ?? DefaultBasePort),
                        ChooseRegistryIdBits(parseResult.GetValue(noRegistry), (int?)parseResult.GetValue(bits)),
                        (int)(parseResult.GetValue(replicas) ?? 3)
                    ),
                    parseResult.GetValue(json),
                    parseResult.GetValue(childOption)
                )
        );
        return command;
    }

    private static int? ChooseRegistryIdBits(bool noRegistry, int? bits)
    {
        if (noRegistry && bits is not null)
        {
            throw new CommandException("--bits cannot be used with --no-registry.", CommandException.UsageExitCode);
        }

        return noRegistry ? null : bits ?? DefaultIdBits;
    }

    private static async Task<int> RunAsync(LaunchPlan plan, bool json, bool exitOnStdinClose)
    {
        if (plan.RegistryIdBits is { } bits && plan.NodeCount > 1L << bits)
        {
            throw new CommandException(
                $"--bits {bits} provides only {1L << bits} IDs for {plan.NodeCount} nodes. Increase "
                    + "--bits or reduce --nodes.",
                CommandException.UsageExitCode
            );
        }

        using var signals = new ShutdownSignals(ignoreTerminalSignals: exitOnStdinClose);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(
            signals.ShutdownToken,
            ParentWatcher.CreateStdinClosedToken(exitOnStdinClose)
        );
        var children = new List<ChildProcess>();
        try
        {
            await StartProcessesAsync(plan, children, json ? TextWriter.Null : Console.Out, stop.Token);
            PrintSummary(plan, children, json);
            for (var i = 0; i < children.Count; i++)
            {
                _ = PrintRestartHintOnExitAsync(plan, children, i, stop.Token);
            }

            await Task.Delay(Timeout.InfiniteTimeSpan, stop.Token);
            return 0;
        }
        catch (Exception failure)
            when (stop.IsCancellationRequested && (failure is OperationCanceledException or ChildStartupFailedException)
            )
        {
            return 0;
        }
        catch (ChildStartupFailedException failure) when (failure.ExitInfo.HasReportedError)
        {
            return failure.ExitCode;
        }
        finally
        {
            await Task.WhenAll(children.Select(child => child.StopAsync()));
            children.ForEach(child => child.Dispose());
        }
    }

    /// <summary>Starts the processes one at a time, so that each node joins after the previous one.</summary>
    private static async Task StartProcessesAsync(
        LaunchPlan plan,
        List<ChildProcess> children,
        TextWriter registryOutput,
        CancellationToken stop
    )
    {
        if (plan.RegistryIdBits is { } bits)
        {
            string[] arguments = ["systems", "chord", "registry", plan.GetNodeAddress(0), $"{bits}"];
            children.Add(ChildProcess.Start(arguments, registryOutput.WriteLine));
            await children[^1].FirstOutputLineTask.WaitAsync(stop);
        }

        for (var i = 1; i <= plan.NodeCount; i++)
        {
            children.Add(ChildProcess.Start(plan.GetNodeCommandLineArguments(i, i == 1 ? null : 1)));
            await children[^1].FirstOutputLineTask.WaitAsync(stop);
        }
    }

    private static void PrintSummary(LaunchPlan plan, List<ChildProcess> children, bool json)
    {
        var nodes = children.Skip(plan.RegistryIdBits is null ? 0 : 1).ToList();
        if (json)
        {
            Console.Out.WriteLine(
                JsonText.Serialize(
                    new
                    {
                        registry = plan.RegistryIdBits is null ? null : plan.GetNodeAddress(0),
                        nodes = nodes.Select(
                            (child, i) =>
                                new
                                {
                                    address = plan.GetNodeAddress(i + 1),
                                    webUrl = plan.GetWebUrl(i + 1),
                                    processId = child.ProcessId,
                                }
                        ),
                    }
                )
            );
            return;
        }

        var table = new TextTable("node", "address", "page", "process");
        for (var i = 1; i <= nodes.Count; i++)
        {
            table.AddRow($"{i}", plan.GetNodeAddress(i), plan.GetWebUrl(i), $"{nodes[i - 1].ProcessId}");
        }

        table.WriteToConsole();
        var program = ProgramName.AsInvoked;
        var nodeArgument = plan.BasePort == DefaultBasePort ? "" : $" --node {plan.GetNodeAddress(1)}";
        Console.Out.WriteLine();
        Console.Out.WriteLine($"{program} systems chord client {plan.GetNodeAddress(1)}");
        Console.Out.WriteLine($"{program} systems chord put Kazan 'This is text for Kazan'{nodeArgument}");
        Console.Out.WriteLine($"{program} systems chord ring{nodeArgument}");
        Console.Out.WriteLine($"kill -9 {nodes[^1].ProcessId}    # and look at {plan.GetWebUrl(1)}");
    }

    /// <summary>
    /// Waits for a process to exit and prints the command that restarts it. Without a registry, the restarted node
    /// joins the ring through a node that is still running.
    /// </summary>
    private static async Task PrintRestartHintOnExitAsync(
        LaunchPlan plan,
        List<ChildProcess> children,
        int i,
        CancellationToken stop
    )
    {
        var child = children[i];
        var exit = await child.ExitTask;
        if (stop.IsCancellationRequested)
        {
            return;
        }

        var arguments = child.Arguments;
        if (plan.RegistryIdBits is null)
        {
            var runningIndex = children.FindIndex(other => !other.ExitTask.IsCompleted);
            arguments = plan.GetNodeCommandLineArguments(i + 1, runningIndex < 0 ? null : runningIndex + 1);
        }

        StandardError.WriteLine(
            $"process {child.ProcessId} exited ({exit}). To restart it, run: "
                + $"{ChildProcess.FormatOrdoCommandLine(arguments)}"
        );
    }

    /// <summary>The processes to start and their ports.</summary>
    private sealed record LaunchPlan(int NodeCount, int BasePort, int? RegistryIdBits, int ReplicationFactor)
    {
        public string GetNodeAddress(int node) =>
            string.Create(CultureInfo.InvariantCulture, $"{LoopbackHost}:{BasePort + node}");

        public string GetWebUrl(int node) =>
            string.Create(CultureInfo.InvariantCulture, $"http://{LoopbackHost}:{GetWebPort(node)}/");

        /// <summary>
        /// Returns the command-line arguments for a node. If there is no registry and no other node to join, the
        /// arguments make the node create a new ring.
        /// </summary>
        public IReadOnlyList<string> GetNodeCommandLineArguments(int node, int? seedNode)
        {
            string[] ringArguments =
                RegistryIdBits is not null ? [GetNodeAddress(0), GetNodeAddress(node)]
                : seedNode is { } other ? [GetNodeAddress(node), "--join", GetNodeAddress(other)]
                : [GetNodeAddress(node)];
            return
            [
                "systems",
                "chord",
                "server",
                .. ringArguments,
                "--web",
                GetWebPort(node).ToString(CultureInfo.InvariantCulture),
                "--replicas",
                ReplicationFactor.ToString(CultureInfo.InvariantCulture),
            ];
        }

        private int GetWebPort(int node) => BasePort + NodeCount + node;
    }
}
