using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Core.Registry;
using Ordo.Chord.Legacy;
using Ordo.Chord.Node;
using Ordo.Chord.Tests.Hosting;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>
/// A ring of Python and Ordo nodes that share a registry. Tests access the nodes through the classic protocol, the gRPC
/// protocol that both implementations support.
/// </summary>
/// <param name="registry">The registry, which may be either implementation.</param>
internal sealed class PythonAndOrdoRingHarness(HostAndPort registry) : IAsyncDisposable
{
    public const int IdBits = 5;

    private static readonly TimeSpan CallAndStabilizationTimeout = TimeSpan.FromSeconds(60);
    private static readonly IdSpace IdSpace = new(IdBits, KeyHashAlgorithm.Adler32);

    private readonly Dictionary<string, LegacyProtocolClient> _legacyClientsByAddress = [];
    private readonly List<NodeServer> _ordoNodes = [];

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    /// <summary>The gRPC clients of all nodes in the ring, one for each Python node and each Ordo node.</summary>
    public IReadOnlyCollection<LegacyProtocolClient> LegacyNodeClients => _legacyClientsByAddress.Values;

    /// <summary>Starts an Ordo node.</summary>
    public async Task<NodeServer> StartOrdoNodeAsync()
    {
        var node = await NodeServer.StartAndJoinRingAsync(
            new NodeServerOptions(FreeAddress.Allocate()) { RegistryAddress = registry },
            TextWriter.Null,
            _ => { },
            CancellationToken
        );
        _ordoNodes.Add(node);
        return node;
    }

    /// <summary>
    /// Waits until every registered node reports the correct finger table for the current set of nodes.
    /// </summary>
    /// <param name="nodeCount">The expected number of nodes.</param>
    public async Task WaitUntilStableAsync(int nodeCount)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(CancellationToken);
        timeout.CancelAfter(CallAndStabilizationTimeout);
        using var client = new LegacyProtocolClient(registry, CallAndStabilizationTimeout);
        while (
            await GetRegistryTableAsync(client, timeout.Token) is var table
            && (table.Nodes.Count != nodeCount || !await SyncClientsAndCheckFingersAsync(table, timeout.Token))
        )
        {
            timeout.Token.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Computes the owner of a key from the registry's table.</summary>
    public async Task<RegisteredNode> FindKeyOwnerAsync(string key)
    {
        using var client = new LegacyProtocolClient(registry, CallAndStabilizationTimeout);
        return (await GetRegistryTableAsync(client, CancellationToken)).FindSuccessor(
            IdSpace.ToLegacyId(IdSpace.HashKey(key))
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in LegacyNodeClients)
        {
            client.Dispose();
        }

        foreach (var node in _ordoNodes)
        {
            await node.DisposeAsync();
        }
    }

    private static async Task<RegistryTable> GetRegistryTableAsync(
        LegacyProtocolClient client,
        CancellationToken cancellation
    )
    {
        var nodes = new List<RegisteredNode>();
        foreach (var text in (await client.GetRegisteredNodesAsync(cancellation)).Info)
        {
            Assert.True(LegacyNodeEntry.TryParse(text, out var entry));
            nodes.Add(new RegisteredNode(entry.Id, entry.Address));
        }

        return RegistryTable.Restore(IdBits, 0, 0, nodes)!;
    }

    private async Task<bool> SyncClientsAndCheckFingersAsync(RegistryTable table, CancellationToken cancellation)
    {
        foreach (var address in _legacyClientsByAddress.Keys.Except(table.Nodes.Select(node => node.Address)).ToList())
        {
            _legacyClientsByAddress.Remove(address, out var removed);
            removed!.Dispose();
        }

        foreach (var node in table.Nodes)
        {
            if (!_legacyClientsByAddress.TryGetValue(node.Address, out var client))
            {
                Assert.True(HostAndPort.TryParse(node.Address, out var address));
                _legacyClientsByAddress.Add(
                    node.Address,
                    client = new LegacyProtocolClient(address, CallAndStabilizationTimeout)
                );
            }

            if (!await HasExpectedFingersAsync(client, table, node, cancellation))
            {
                return false;
            }
        }

        return true;
    }

    private static async Task<bool> HasExpectedFingersAsync(
        LegacyProtocolClient client,
        RegistryTable table,
        RegisteredNode node,
        CancellationToken cancellation
    )
    {
        try
        {
            var response = await client.GetFingerTableAsync(cancellation);
            return response.Id == node.Id
                && response.FingerTable.SequenceEqual(
                    table.GetFingers(node).Select(finger => new LegacyNodeEntry(finger.Id, finger.Address).ToString())
                );
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unavailable)
        {
            return false; // The node is not listening yet.
        }
    }
}
