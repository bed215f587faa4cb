using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary><c>ordo systems chord server</c>: runs one node, with or without a registry.</summary>
internal static class ServerCommand
{
    private const int MaxReplicas = 16;
    private const int MaxVirtualNodes = 256;

    public static CliCommand Create()
    {
        var addresses = ChordArguments.CreateAddressListArgument(
            "The node's address. To get the node's ID from a registry server, put the registry's address before the "
                + "node's address."
        );
        var join = CliOptions.AddressOption("--join", "Join a ring through the node at this address.");
        var bits = CliOptions.IntegerOption(
            "--bits",
            "The ID length in bits, for a ring without a registry. All nodes must use the same value. Default 160.",
            1,
            RingId.BitCount
        );
        var replicas = CliOptions.IntegerOption(
            "--replicas",
            "How many nodes hold each key. Default 3.",
            1,
            MaxReplicas
        );
        var virtualNodes = CliOptions.IntegerOption(
            "--virtual",
            "The number of virtual nodes (positions on the ring) that this process runs. Applies only to a "
                + "ring without a registry. Default 1.",
            1,
            MaxVirtualNodes
        );
        var web = CliOptions.IntegerOption(
            "--web",
            "Serve a live diagram of the ring on this port.",
            1,
            ushort.MaxValue
        );
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "server",
            "Runs a node. It creates a new ring unless you specify a registry or --join. When you press "
                + "Ctrl-C, the node transfers its keys to its successor and stops.",
            "ordo systems chord server 127.0.0.1:5000 127.0.0.1:5001",
            "ordo systems chord server 127.0.0.1:7510 --web 7511",
            "ordo systems chord server 127.0.0.1:7520 --join 127.0.0.1:7510"
        )
        {
            addresses,
            join,
            bits,
            replicas,
            virtualNodes,
            web,
            childOption,
        };
        command.Aliases.Add("node");
        command.SetAction(
            (parseResult, _) =>
            {
                var addressValues = parseResult.GetRequiredValue(addresses);
                var registry = addressValues.Count == 2 ? addressValues[0] : null;
                if (
                    registry is not null
                    && (
                        parseResult.GetValue(join)
                        ?? (object?)parseResult.GetValue(virtualNodes)
                        ?? parseResult.GetValue(bits)
                    )
                        is not null
                )
                {
                    throw new CommandException(
                        "--join, --bits and --virtual cannot be used with a registry, which assigns the node's ID.",
                        CommandException.UsageExitCode
                    );
                }

                return RunAsync(
                    new NodeServerOptions(addressValues[^1])
                    {
                        RegistryAddress = registry,
                        SeedAddress = parseResult.GetValue(join),
                        IdBits = (int)(parseResult.GetValue(bits) ?? RingId.BitCount),
                        ReplicationFactor = (int)(parseResult.GetValue(replicas) ?? 3),
                        VirtualNodeCount = (int)(parseResult.GetValue(virtualNodes) ?? 1),
                        WebPort = (int?)parseResult.GetValue(web),
                    },
                    parseResult.GetValue(childOption)
                );
            }
        );
        return command;
    }

    private static async Task<int> RunAsync(NodeServerOptions options, bool exitOnStdinClose)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var parentExited = ParentWatcher.CreateStdinClosedToken(exitOnStdinClose);
        using var startupCancellation = CancellationTokenSource.CreateLinkedTokenSource(parentExited);
        using var signals = new ShutdownSignals(
            () =>
            {
                stopped.TrySetResult();
                startupCancellation.Cancel();
            },
            ignoreTerminalSignals: exitOnStdinClose
        );
        try
        {
            await using var server = await NodeServer.StartAndJoinRingAsync(
                options,
                Console.Out,
                StandardError.WriteLine,
                startupCancellation.Token
            );
            if (
                await Task.WhenAny(stopped.Task, server.EventLoopExitTask).WaitAsync(parentExited) is var completed
                && completed == stopped.Task
            )
            {
                await server.LeaveRingAndStopListeningAsync();
            }
            else
            {
                await completed;
            }

            return 0;
        }
        catch (OperationCanceledException) when (startupCancellation.IsCancellationRequested)
        {
            return 0;
        }
        catch (RpcException failure) when (options.RegistryAddress is { } registry)
        {
            throw ToCommandException(registry, failure);
        }
    }

    private static CommandException ToCommandException(HostAndPort registry, RpcException failure) =>
        new(
            failure.StatusCode switch
            {
                StatusCode.Unavailable when PeerChannel.IsConnectFailure(failure) =>
                    $"cannot connect to a registry at {registry} ({failure.Status.Detail}). Start one with "
                        + $"'ordo systems chord registry {registry} 5', where 5 is the ID length in bits.",
                StatusCode.Unimplemented =>
                    $"{registry} is a node, not a registry. Give the registry's address before the new "
                        + "node's address, or use '--join "
                        + $"{registry}' to join through an Ordo node.",
                StatusCode.FailedPrecondition =>
                    $"the registry at {registry} did not assign an ID to this node: {failure.Status.Detail}.",
                _ => $"could not register at {registry}: {failure.Status.Detail}.",
            }
        );
}
