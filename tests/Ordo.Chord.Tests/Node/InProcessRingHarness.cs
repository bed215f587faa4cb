using Ordo.Chord.Core;
using Ordo.Chord.Node;
using Ordo.Chord.Transport;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.Node;

/// <summary>Nodes in this process that stand on one ring.</summary>
internal sealed class InProcessRingHarness : IAsyncDisposable
{
    private readonly Func<HostAndPort, HostAndPort?, NodeServerOptions> _nodeOptionsFactory;

    private InProcessRingHarness(Func<HostAndPort, HostAndPort?, NodeServerOptions> createOptions) =>
        _nodeOptionsFactory = createOptions;

    public List<NodeHarness> Nodes { get; } = [];

    public NodeHarness this[int index] => Nodes[index];

    /// <summary>A ring without a registry; each node joins through any of those before it.</summary>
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

    /// <summary>A registry's ring.</summary>
    public static Task<InProcessRingHarness> StartWithRegistryAsync(
        HostAndPort registry,
        int nodeCount,
        int replicas = 3
    )
    {
        var ring = new InProcessRingHarness(
            (address, _) => new NodeServerOptions(address) { RegistryAddress = registry, ReplicationFactor = replicas }
        );
        return ring.AddNodesAndWaitUntilStableAsync(nodeCount, new Random(1));
    }

    /// <summary>One more node.</summary>
    public async Task<NodeHarness> AddNodeAsync(Random random)
    {
        var seedAddress = Nodes.Count == 0 ? null : Nodes[random.Next(Nodes.Count)].Address;
        var node = await NodeHarness.StartAsync(address => _nodeOptionsFactory(address, seedAddress));
        Nodes.Add(node);
        return node;
    }

    /// <summary>Waits until each node knows who stands before and behind it.</summary>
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
            () => "The ring does not become whole."
        );

    /// <summary>Takes a node out of the list and has it leave in order.</summary>
    public async Task RemoveNodeGracefullyAsync(NodeHarness node)
    {
        Nodes.Remove(node);
        await node.LeaveRingAndDisposeAsync();
    }

    /// <summary>The node to which a key belongs, by the places of those that are there.</summary>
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

    /// <summary>Saves keys, each through some node, its text <c>text of key</c>.</summary>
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

    /// <summary>Whether every key is found through every node, where it belongs, with its text.</summary>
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
