using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Labs.Chord.Client;

/// <param name="KeyCount">The number of keys that the node owns, or null if it did not respond.</param>
internal sealed record SurveyedNode(int Id, string Address, IReadOnlyList<int> Fingers, int? KeyCount);

/// <summary>The data of the diagram and of the <c>ring</c> command.</summary>
internal sealed record RingSurvey(int Bits, IReadOnlyList<SurveyedNode> Nodes)
{
    private static readonly TimeSpan NodeTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Asks one server for the ring, and then each node for its number of keys.</summary>
    public static async Task<RingSurvey> CollectAsync(ChordConnection server, CancellationToken cancellation)
    {
        var ring = await server.DescribeAsync(cancellation);
        using var timeout = new CancellationTokenSource(NodeTimeout);
        var nodes = ring.Nodes.Select(async node => new SurveyedNode(
            node.Id,
            node.Address,
            node.FingerIds,
            await CountKeysAsync(node, timeout.Token)
        ));
        return new RingSurvey(ring.Bits, await Task.WhenAll(nodes));
    }

    private static async Task<int?> CountKeysAsync(NodeDescription node, CancellationToken timeout)
    {
        if (!HostAndPort.TryParse(node.Address, out var address))
        {
            return null;
        }

        try
        {
            using var connection = new ChordConnection(address);
            return (await connection.DescribeAsync(timeout)).KeyCount;
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
