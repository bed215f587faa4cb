using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Node;
using Ordo.Chord.Transport;
using Ordo.CommandLine;

namespace Ordo.Chord.Commands;

/// <summary><c>ordo chord node</c>: one node, in a registry's ring or in one without.</summary>
internal static class NodeCommand
{
    private const int MaxReplicas = 16;
    private const int MaxVirtualNodes = 256;

    public static CliCommand Create()
    {
        var addresses = ChordArguments.CreateAddressListArgument(
            "Its own address; with a registry, the registry's address first."
        );
        var join = CliOptions.AddressOption("--join", "Join the ring of this node, without a registry.");
        var bits = CliOptions.IntegerOption(
            "--bits",
            "How many bits an id has, in a ring without a registry. All its nodes must have the same. Default 160.",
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
            "How many places the node has, in a ring without a registry. Default 1.",
            1,
            MaxVirtualNodes
        );
        var web = CliOptions.IntegerOption("--web", "The port of its page, a picture of the ring.", 1, ushort.MaxValue);
        var childOption = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(
            "node",
            "Runs a node. Alone it begins a ring; with a registry, or --join, it comes onto one. Ctrl-C hands its keys to the next node and ends it.",
            "ordo chord node 127.0.0.1:5000 127.0.0.1:5001",
            "ordo chord node 127.0.0.1:7510 --web 7511",
            "ordo chord node 127.0.0.1:7520 --join 127.0.0.1:7510"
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
                        "a registry hands out the place: --join, --bits and --virtual are for rings without one.",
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
                    $"no registry answers at {registry} ({failure.Status.Detail}): start one with 'ordo chord registry {registry} 5'.",
                StatusCode.Unimplemented =>
                    $"{registry} is a node, not a registry: the registry's address stands first, or '--join {registry}' leads onto the ring of a node of ours.",
                StatusCode.FailedPrecondition => $"the registry at {registry} refuses: {failure.Status.Detail}.",
                _ => $"the registry at {registry}: {failure.Status.Detail}.",
            }
        );
}
