using System.CommandLine;
using Grpc.Core;
using Ordo.Chord.Client;
using Ordo.Chord.Links;
using Ordo.CommandLine;

namespace Ordo.Chord.Commands;

/// <summary>
/// The node that a verb asks: <c>--node</c>, else the environment, else the first of <c>ordo chord up</c>.
/// </summary>
internal static class NodeOption
{
    private const string Variable = "ORDO_CHORD_NODE";
    private const string Default = "127.0.0.1:7510";

    /// <summary>A node tries a lookup for five seconds. The rest is for start-up on a busy machine.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    public static Option<HostAndPort?> Create() =>
        VerbOptions.AddressOption("--node", $"Any node of the ring. [{Variable}, default: {Default}]");

    public static HostAndPort NodeOf(this ParseResult parsed, Option<HostAndPort?> option)
    {
        if (parsed.GetValue(option) is { } given)
        {
            return given;
        }

        var text = Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } set ? set : Default;
        return HostAndPort.TryParse(text, out var address)
            ? address
            : throw new CommandException($"{Variable} must be HOST:PORT, not '{text}'.", CommandException.Usage);
    }

    /// <summary>Asks the node something; what goes wrong becomes one line.</summary>
    public static async Task<T> AskAsync<T>(
        this ParseResult parsed,
        Option<HostAndPort?> option,
        Func<RingClient, CancellationToken, Task<T>> ask,
        CancellationToken cancellation
    )
    {
        var address = parsed.NodeOf(option);
        using var client = new RingClient(address, Timeout);
        try
        {
            return await ask(client, cancellation);
        }
        catch (RpcException failure)
        {
            throw Explain(address, failure);
        }
    }

    /// <summary>One line for a call that did not end well.</summary>
    public static CommandException Explain(HostAndPort address, RpcException failure) =>
        failure.StatusCode switch
        {
            StatusCode.Unavailable when PeerChannel.IsUnseen(failure) => new CommandException(
                $"no node answers at {address}: start one with 'ordo chord up', or name another with --node."
            ),
            StatusCode.Unimplemented => new CommandException(
                $"{address} is no node of ours (a classic node, or a registry): 'ordo chord client {address}' speaks to those."
            ),
            _ => new CommandException($"{address}: {failure.Status.Detail}."),
        };
}
