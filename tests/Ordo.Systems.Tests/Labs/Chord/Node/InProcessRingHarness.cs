using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Node;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>A ring of nodes that run in the test process.</summary>
internal sealed class InProcessRingHarness : IAsyncDisposable
{
    private readonly Func<HostAndPort, HostAndPort?, NodeServerOptions> _nodeOptionsFactory;

    private InProcessRingHarness(Func<HostAndPort, HostAndPort?, NodeServerOptions> createOptions) =>
        _nodeOptionsFactory = createOptions;

    public List<NodeHarness> Nodes { get; } = [];

    public NodeHarness this[int index] => Nodes[index];

    /// <summary>Starts a ring without a registry. Each node joins through an earlier one.</summary>
    public static Task<InProcessRingHarness> StartStandaloneAsync(
        int nodeCount,
        Random random,
        int replicas = 3,
        int virtualNodes = 1
    )
    {
        var ring = new InProcessRingHarness(
            (address, seedAddress) =>
                new NodeServerOptions(address)
                {
                    SeedAddress = seedAddress,
                    ReplicationFactor = replicas,
                    VirtualNodeCount = virtualNodes,
                }
        );
        return ring.AddNodesAndWaitUntilStableAsync(nodeCount, random);
    }

    /// <summary>Starts a ring that uses a registry.</summary>
    public static Task<InProcessRingHarness> StartWithRegistryAsync(HostAndPort registry, int nodeCount)
    {
        var ring = new InProcessRingHarness(
            (address, _) => new NodeServerOptions(address) { RegistryAddress = registry, ReplicationFactor = 3 }
        );
        return ring.AddNodesAndWaitUntilStableAsync(nodeCount, new Random(1));
    }

    /// <summary>Adds a node.</summary>
    public async Task<NodeHarness> AddNodeAsync(Random random)
    {
        var seedAddress = Nodes.Count == 0 ? null : Nodes[random.Next(Nodes.Count)].Address;
        var node = await NodeHarness.StartAsync(address => _nodeOptionsFactory(address, seedAddress));
        Nodes.Add(node);
        return node;
    }

    /// <summary>Waits until each node has the correct predecessor and successor.</summary>
    public Task WaitUntilStableAsync() =>
        RingWait.UntilAsync(
            async () =>
            {
                var sortedNodes = (await Task.WhenAll(Nodes.Select(node => node.GetVirtualNodeNeighborsAsync())))
                    .SelectMany(node => node)
                    .OrderBy(node => node.Self.Id)
                    .ToArray();
                var isStable = true;
                for (var i = 0; i < sortedNodes.Length; i++)
                {
                    var (predecessor, successor) = (
                        sortedNodes[(i + sortedNodes.Length - 1) % sortedNodes.Length].Self,
                        sortedNodes[(i + 1) % sortedNodes.Length].Self
                    );
                    isStable &=
                        (sortedNodes[i].Predecessor ?? sortedNodes[i].Self) == predecessor
                        && sortedNodes[i].Successor == successor;
                }

                return isStable;
            },
            () => "The ring did not converge."
        );

    /// <summary>Removes a node from the harness and makes it leave gracefully.</summary>
    public async Task RemoveNodeGracefullyAsync(NodeHarness node)
    {
        Nodes.Remove(node);
        await node.LeaveRingAndDisposeAsync();
    }

    /// <summary>Computes the owner of a key from the IDs of the current nodes.</summary>
    public async Task<NodeRef> FindKeyOwnerAsync(string key)
    {
        var sortedNodes = (await Task.WhenAll(Nodes.Select(node => node.GetVirtualNodeNeighborsAsync())))
            .SelectMany(node => node)
            .Select(node => node.Self)
            .OrderBy(node => node.Id)
            .ToArray();
        var keyId = Nodes[0].Server.NodeHost.Options.IdSpace.HashKey(key);
        return sortedNodes.FirstOrDefault(node => node.Id >= keyId) ?? sortedNodes[0];
    }

    /// <summary>Saves each key through a random node, with a value derived from the key.</summary>
    public async Task SaveKeysAsync(IEnumerable<string> keys, Random random)
    {
        foreach (var key in keys)
        {
            var saved = await Nodes[random.Next(Nodes.Count)]
                .RingProtocolClient.PutAsync(
                    key,
                    $"text of {key}",
                    onlyIfAbsent: true,
                    TestContext.Current.CancellationToken
                );
            Assert.True(saved.Saved);
        }
    }

    /// <summary>Returns whether every node finds the correct owner and value of every key.</summary>
    public async Task<bool> AreAllKeysReadableAsync(IReadOnlyCollection<string> keys)
    {
        foreach (var key in keys)
        {
            var owner = await FindKeyOwnerAsync(key);
            foreach (var node in Nodes)
            {
                var result = await node.RingProtocolClient.GetAsync(key, TestContext.Current.CancellationToken);
                if (result.Text != $"text of {key}" || RingMessageCodec.ToNodeRef(result.Owner) != owner)
                {
                    return false;
                }
            }
        }

        return true;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Nodes.Select(node => node.DisposeAsync().AsTask()));

    private async Task<InProcessRingHarness> AddNodesAndWaitUntilStableAsync(int nodeCount, Random random)
    {
        try
        {
            while (Nodes.Count < nodeCount)
            {
                await AddNodeAsync(random);
            }

            await WaitUntilStableAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }
}
