using System.CommandLine;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Client;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Labs.Chord.Commands;

/// <summary>
/// Selects the node that a command calls. <c>--node</c> takes precedence over <c>CHORD_NODE</c>. The default is
/// the first node of <c>ordo systems chord up</c>.
/// </summary>
internal static class NodeAddressOption
{
    private const string EnvironmentVariableName = "CHORD_NODE";
    private const string DefaultAddress = "127.0.0.1:5001";

    /// <summary>
    /// How long a command waits for the node's response. A node may spend five seconds on a lookup, and the remaining
    /// time allows for a slow process start on a busy machine.
    /// </summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    public static Option<HostAndPort?> Create() =>
        CliOptions.AddressOption(
            "--node",
            $"The address of any node of the ring. [{EnvironmentVariableName}, default: {DefaultAddress}]"
        );

    public static HostAndPort GetNodeAddress(this ParseResult parseResult, Option<HostAndPort?> option)
    {
        if (parseResult.GetValue(option) is { } specified)
        {
            return specified;
        }

        var text = Environment.GetEnvironmentVariable(EnvironmentVariableName) is { Length: > 0 } fromEnvironment
            ? fromEnvironment
            : DefaultAddress;
        return HostAndPort.TryParse(text, out var address)
            ? address
            : throw new CommandException(
                $"{EnvironmentVariableName} must be HOST:PORT, not '{text}'.",
                CommandException.UsageExitCode
            );
    }

    /// <summary>Calls the selected node and converts a gRPC failure to a one-line error.</summary>
    public static async Task<T> CallNodeAsync<T>(
        this ParseResult parseResult,
        Option<HostAndPort?> option,
        Func<RingClient, CancellationToken, Task<T>> call,
        CancellationToken cancellation
    )
    {
        var address = parseResult.GetNodeAddress(option);
        using var client = new RingClient(address, CallTimeout);
        try
        {
            return await call(client, cancellation);
        }
        catch (RpcException failure)
        {
            throw ToCommandException(address, failure);
        }
    }

    public static CommandException ToCommandException(HostAndPort address, RpcException failure) =>
        failure.StatusCode switch
        {
            StatusCode.Unavailable when PeerChannel.IsConnectFailure(failure) => new CommandException(
                $"cannot connect to a node at {address}. Start a ring with 'ordo systems chord up', or select another "
                    + "node with --node."
            ),
            StatusCode.Unimplemented => new CommandException(
                $"{address} is not an Ordo Chord node. To connect to a registry or to a node of the original course "
                    + $"project, use 'ordo systems chord client {address}'."
            ),
            _ => new CommandException($"{address}: {failure.Status.Detail}."),
        };
}
