using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;
using Ordo.Systems.Labs.Chord.Web;
using NodeRef = Ordo.Systems.Labs.Chord.Core.NodeRef;

namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>
/// Discovers a ring from one seed node by querying each node for its neighbors until no new node appears.
/// </summary>
internal sealed class RingCrawler(HostAndPort seed) : IRingInspector, IDisposable
{
    /// <summary>The crawl stops at this many nodes and reports a warning.</summary>
    private const int MaxNodes = 4096;

    private const int MaxConcurrentProbes = 32;

    private const int MaxReportedIdCollisions = 3;

    private const int MaxTextPreviewLength = 400;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// The crawler reduces any larger key count from a node to this value. No node can hold this many keys in memory.
    /// </summary>
    private const long MaxReportedKeyCount = 1L << 40;

    // Guarded by _crawlLock.
    private readonly Dictionary<string, RingClient> _clients = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _crawlLock = new(1);

    private volatile Dictionary<string, string> _addressesById = [];
    private readonly RingClient _seedClient = new(seed, LookupTimeout);

    public async Task<RingInfo> GetRingAsync(CancellationToken ct)
    {
        try
        {
            var ring = await CrawlAsync(ct);
            _addressesById = ring.Nodes.ToDictionary(node => node.Id, node => node.Address);
            return ring;
        }
        catch (RpcException failure)
        {
            return new RingInfo(
                "",
                RingId.BitCount,
                "ring",
                0,
                [],
                $"Could not query {_seedClient.Address}: {failure.Status.Detail}"
            );
        }
    }

    /// <summary>Queries every node that can be discovered from the seed.</summary>
    /// <exception cref="RpcException">The seed node is unreachable or returned an invalid description.</exception>
    public async Task<RingInfo> CrawlAsync(CancellationToken ct)
    {
        var seedDescription = await DescribeSeedAsync(ct);
        await _crawlLock.WaitAsync(ct);
        try
        {
            var (probes, isComplete) = await ProbeAllAsync(seedDescription, ct);
            DisposeClientsExcept(probes.Select(probe => probe.Node.Address).ToHashSet(StringComparer.Ordinal));
            return CreateRingInfo(seedDescription, probes, isComplete);
        }
        finally
        {
            _crawlLock.Release();
        }
    }

    public async Task<NodeDetails?> GetNodeAsync(string id, CancellationToken ct)
    {
        if (!_addressesById.ContainsKey(id))
        {
            await GetRingAsync(ct);
        }

        if (!_addressesById.TryGetValue(id, out var address) || !RingId.TryParse(id, out var nodeId))
        {
            return null;
        }

        using var client = CreateClient(address);
        var probe = await ProbeAsync(new NodeRef(nodeId, address), client, ct);
        return probe.Description is { } description
            ? ToNodeDetails(GetIdSpace(description), description)
            : new NodeDetails(id, id[..8], address, null, [], [], null, null, nodeId.RingFraction);
    }

    public async Task<LookupInfo> LookupAsync(string key, CancellationToken ct)
    {
        IdSpace space;
        try
        {
            space = GetIdSpace(await DescribeSeedAsync(ct));
        }
        catch (RpcException failure)
        {
            return new LookupInfo(key, "", 0, [], "", Found: false, null, failure.Status.Detail);
        }

        var keyId = space.HashKey(key);
        try
        {
            var lookup = await _seedClient.LookupAsync(key, ct);
            var text = lookup.Found ? await GetTextPreviewAsync(key, ct) : null;
            string[] path =
            [
                .. lookup.Path.Select(RingMessageCodec.ToNodeRef).OfType<NodeRef>().Select(node => node.Id.ToString()),
            ];
            return new LookupInfo(
                key,
                space.FormatId(keyId),
                keyId.RingFraction,
                path,
                path.LastOrDefault() ?? "",
                lookup.Found,
                text,
                null
            );
        }
        catch (RpcException failure)
        {
            return new LookupInfo(
                key,
                space.FormatId(keyId),
                keyId.RingFraction,
                [],
                "",
                Found: false,
                null,
                failure.Status.Detail
            );
        }
    }

    public void Dispose()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }

        _seedClient.Dispose();
        _crawlLock.Dispose();
    }

    private static IdSpace GetIdSpace(NodeDescription node) =>
        new(node.Bits, node.Hash == "sha1" ? KeyHashAlgorithm.Sha1 : KeyHashAlgorithm.Adler32);

    /// <summary>Returns a node, its neighbors, and the other virtual nodes of its host.</summary>
    private static IEnumerable<NodeRef> GetReferencedNodes(NodeDescription node) =>
        node
            .Successors.Concat(node.LocalNodes)
            .Append(node.Self)
            .Append(node.Predecessor)
            .Select(RingMessageCodec.ToNodeRef)
            .OfType<NodeRef>();

    /// <summary>
    /// Builds the ring's description with one node for each ID. If several addresses claim the same ID, the result
    /// prefers an address that responded and includes a warning.
    /// </summary>
    private static RingInfo CreateRingInfo(
        NodeDescription seedDescription,
        IReadOnlyList<NodeProbeResult> probes,
        bool isComplete
    )
    {
        var space = GetIdSpace(seedDescription);
        var claimsById = probes
            .GroupBy(
                probe => probe.Node.Id,
                (_, claims) =>
                    claims
                        .OrderByDescending(probe => probe.HasResponded)
                        .ThenBy(probe => probe.Node.Address, StringComparer.Ordinal)
                        .ToList()
            )
            .OrderBy(claims => claims[0].Node.Id)
            .ToList();
        List<string> warnings =
        [
            .. claimsById
                .Where(claims => claims.Count > 1)
                .Take(MaxReportedIdCollisions)
                .Select(claims =>
                    $"ID {space.FormatId(claims[0].Node.Id)} is claimed by {claims[0].Node.Address} and by "
                    + $"{claims[1].Node.Address}."
                ),
        ];
        if (!isComplete)
        {
            warnings.Add($"The ring has more than {MaxNodes} nodes. Only the first {MaxNodes} found are shown.");
        }

        return new RingInfo(
            RingMessageCodec.ToNodeRef(seedDescription.Self)!.Id.ToString(),
            seedDescription.Bits,
            seedDescription.Mode,
            seedDescription.Replicas,
            [.. claimsById.Select(claims => ToNodeSummary(space, claims[0]))],
            warnings.Count > 0 ? string.Join(' ', warnings) : null
        );
    }

    private static NodeSummary ToNodeSummary(IdSpace space, NodeProbeResult probe) =>
        new(
            probe.Node.Id.ToString(),
            space.FormatId(probe.Node.Id),
            probe.Node.Id.RingFraction,
            probe.Node.Address,
            probe.Description?.KeyCount,
            probe.Description?.ReplicaCount,
            probe.HasResponded ? NodeSummary.LiveState : NodeSummary.UnresponsiveState
        );

    private static NodeDetails ToNodeDetails(IdSpace space, NodeDescription node)
    {
        var self = RingMessageCodec.ToNodeRef(node.Self)!;
        return new NodeDetails(
            self.Id.ToString(),
            space.FormatId(self.Id),
            self.Address,
            RingMessageCodec.ToNodeRef(node.Predecessor)?.Id.ToString(),
            [
                .. node
                    .Successors.Select(RingMessageCodec.ToNodeRef)
                    .OfType<NodeRef>()
                    .Select(other => other.Id.ToString()),
            ],
            [.. GetFingers(node)],
            node.KeyCount,
            node.ReplicaCount,
            RingMessageCodec.TryReadId(node.RangeStart, out var start) ? start.RingFraction : self.Id.RingFraction
        );
    }

    private static IEnumerable<FingerGroupInfo> GetFingers(NodeDescription node)
    {
        foreach (var finger in node.Fingers)
        {
            if (
                RingMessageCodec.TryReadId(finger.Start, out var start)
                && RingMessageCodec.ToNodeRef(finger.Node) is { } target
            )
            {
                yield return new FingerGroupInfo(
                    finger.FirstIndex + 1,
                    finger.LastIndex + 1,
                    start.RingFraction,
                    target.Id.ToString()
                );
            }
        }
    }

    private async Task<string?> GetTextPreviewAsync(string key, CancellationToken ct)
    {
        try
        {
            var text = (await _seedClient.GetAsync(key, ct)).Text;
            return text.Length <= MaxTextPreviewLength ? text : $"{text[..MaxTextPreviewLength]}…";
        }
        catch (RpcException)
        {
            // The key was just removed, or its owner failed. The caller can still show the path of the lookup.
            return null;
        }
    }

    /// <summary>
    /// Requests the state of the seed node, where the crawl starts. The node may report a different address than the
    /// one that the crawler called.
    /// </summary>
    private async Task<NodeDescription> DescribeSeedAsync(CancellationToken ct)
    {
        var description = await _seedClient.DescribeNodeAsync(null, ct);
        return IsValidDescription(description)
            ? ClampKeyCounts(description)
            : throw new RpcException(
                new Status(StatusCode.Internal, "the node returned an invalid description of its own state")
            );
    }

    private async Task<(IReadOnlyList<NodeProbeResult> Probes, bool IsComplete)> ProbeAllAsync(
        NodeDescription seedDescription,
        CancellationToken ct
    )
    {
        var probes = new Dictionary<NodeRef, NodeProbeResult>();
        var frontier = GetReferencedNodes(seedDescription).ToHashSet();
        while (frontier.Count > 0 && probes.Count < MaxNodes)
        {
            var toProbe = frontier.Take(MaxNodes - probes.Count).ToList();
            frontier = [];
            foreach (var chunk in toProbe.Chunk(MaxConcurrentProbes))
            {
                foreach (
                    var probe in await Task.WhenAll(
                        chunk.Select(node => ProbeAsync(node, GetOrCreateClient(node.Address), ct))
                    )
                )
                {
                    probes[probe.Node] = probe;
                    frontier.UnionWith(probe.Description is { } description ? GetReferencedNodes(description) : []);
                }
            }

            frontier.ExceptWith(probes.Keys);
        }

        return ([.. probes.Values], frontier.Count == 0);
    }

    private static async Task<NodeProbeResult> ProbeAsync(NodeRef node, RingClient? client, CancellationToken ct)
    {
        if (client is null)
        {
            return new NodeProbeResult(node, Description: null);
        }

        try
        {
            var description = await client.DescribeNodeAsync(node.Id, ct);
            var isExpectedNode =
                IsValidDescription(description) && RingMessageCodec.ToNodeRef(description.Self) == node;
            return new NodeProbeResult(node, isExpectedNode ? ClampKeyCounts(description) : null);
        }
        catch (RpcException)
        {
            return new NodeProbeResult(node, Description: null);
        }
    }

    private static bool IsValidDescription(NodeDescription description) =>
        RingMessageCodec.ToNodeRef(description.Self) is not null && description.Bits is >= 1 and <= RingId.BitCount;

    private static NodeDescription ClampKeyCounts(NodeDescription description)
    {
        description.KeyCount = Math.Clamp(description.KeyCount, 0, MaxReportedKeyCount);
        description.ReplicaCount = Math.Clamp(description.ReplicaCount, 0, MaxReportedKeyCount);
        return description;
    }

    private static RingClient? CreateClient(string address) =>
        HostAndPort.TryParse(address, out var parsed) ? new RingClient(parsed, ResponseTimeout) : null;

    private RingClient? GetOrCreateClient(string address)
    {
        if (!_clients.TryGetValue(address, out var client) && CreateClient(address) is { } created)
        {
            _clients.Add(address, client = created);
        }

        return client;
    }

    /// <summary>Closes the connections to hosts that are no longer in the ring.</summary>
    private void DisposeClientsExcept(HashSet<string> addresses)
    {
        foreach (var staleAddress in _clients.Keys.Where(address => !addresses.Contains(address)).ToList())
        {
            _clients.Remove(staleAddress, out var client);
            client!.Dispose();
        }
    }

    /// <summary>The result of querying one node.</summary>
    /// <param name="Description">The node's state, or null for an unresponsive node.</param>
    private sealed record NodeProbeResult(NodeRef Node, NodeDescription? Description)
    {
        public bool HasResponded => Description is not null;
    }
}
