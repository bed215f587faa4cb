using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.Chord.Web;
using Ordo.CommandLine;
using NodeRef = Ordo.Chord.Core.NodeRef;

namespace Ordo.Chord.Client;

/// <summary>
/// The whole ring as it can be seen from one node: each node is asked who stands around it, until nobody new is named.
/// </summary>
internal sealed class RingCrawler(HostAndPort seed) : IRingInspector, IDisposable
{
    /// <summary>Larger rings are shown in part, with a word about it.</summary>
    private const int MaxNodes = 4096;

    /// <summary>How many nodes are asked at once.</summary>
    private const int MaxConcurrentProbes = 32;

    /// <summary>How many places with two claims are named.</summary>
    private const int MaxReportedIdCollisions = 3;

    private const int MaxTextPreviewLength = 400;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LookupTimeout = TimeSpan.FromSeconds(15);

    /// <summary>More keys than that nobody holds in memory: whoever tells more makes it up.</summary>
    private const long MaxReportedKeyCount = 1L << 40;

    // Touched by one walk at a time.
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
                $"{_seedClient.Address} does not answer: {failure.Status.Detail}"
            );
        }
    }

    /// <summary>Asks all nodes.</summary>
    /// <exception cref="RpcException">The first one does not answer, or makes no sense.</exception>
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
            : new NodeDetails(
                id,
                id[..8],
                address,
                null,
                [],
                [],
                null,
                null,
                nodeId.RingFraction,
                probe.HasResponded ? NodeDetails.LegacyKind : null
            );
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

    /// <summary>Itself, its companions, and those who stand around it.</summary>
    private static IEnumerable<NodeRef> GetReferencedNodes(NodeDescription node) =>
        node
            .Successors.Concat(node.LocalNodes)
            .Append(node.Self)
            .Append(node.Predecessor)
            .Select(RingMessageCodec.ToNodeRef)
            .OfType<NodeRef>();

    /// <summary>
    /// Each place once: where several addresses claim one, the one that answers, and a word about it.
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
                    $"The place {space.FormatId(claims[0].Node.Id)} is claimed by {claims[0].Node.Address} and by {claims[1].Node.Address}."
                ),
        ];
        if (!isComplete)
        {
            warnings.Add($"The ring has more than {MaxNodes} nodes; these are the first that were found.");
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
            RingMessageCodec.TryReadId(node.RangeStart, out var start) ? start.RingFraction : self.Id.RingFraction,
            NodeDetails.OrdoKind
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
            // Removed meanwhile, or on a node that does not hand out texts: the way is shown all the same.
            return null;
        }
    }

    /// <summary>The node that the walk begins at, whatever it calls its address.</summary>
    private async Task<NodeDescription> DescribeSeedAsync(CancellationToken ct)
    {
        var description = await _seedClient.DescribeNodeAsync(null, ct);
        return IsValidDescription(description)
            ? ClampKeyCounts(description)
            : throw new RpcException(new Status(StatusCode.Internal, "what it tells of itself makes no sense"));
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
            return new NodeProbeResult(node, HasResponded: false, Description: null);
        }

        try
        {
            var description = await client.DescribeNodeAsync(node.Id, ct);
            var isExpectedNode =
                IsValidDescription(description) && RingMessageCodec.ToNodeRef(description.Self) == node;
            return new NodeProbeResult(node, isExpectedNode, isExpectedNode ? ClampKeyCounts(description) : null);
        }
        catch (RpcException failure)
        {
            // Of another make, which lives and tells nothing; or gone.
            return new NodeProbeResult(node, failure.StatusCode == StatusCode.Unimplemented, Description: null);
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

    /// <summary>Ends the connections to those who are not on the ring any more.</summary>
    private void DisposeClientsExcept(HashSet<string> addresses)
    {
        foreach (var staleAddress in _clients.Keys.Where(address => !addresses.Contains(address)).ToList())
        {
            _clients.Remove(staleAddress, out var client);
            client!.Dispose();
        }
    }

    /// <summary>What came of asking a node.</summary>
    /// <param name="HasResponded">Whether somebody answered who may be it.</param>
    /// <param name="Description">What it tells of itself; null when it does not answer, or is of another make.</param>
    private sealed record NodeProbeResult(NodeRef Node, bool HasResponded, NodeDescription? Description);
}
