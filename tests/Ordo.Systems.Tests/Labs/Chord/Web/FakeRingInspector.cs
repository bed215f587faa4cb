using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Web;

namespace Ordo.Systems.Tests.Labs.Chord.Web;

/// <summary>
/// Models a converged ring without running any nodes. The test sets the members, and finger tables and lookup paths are
/// computed as in the Chord paper.
/// </summary>
internal sealed class FakeRingInspector : IRingInspector
{
    private readonly Lock _lock = new();
    private readonly IdSpace _idSpace;
    private readonly Dictionary<RingId, (string Address, long Keys, string State)> _nodeInfoById = [];
    private readonly Dictionary<string, string> _textsByKey = [];
    private readonly RingId _localNodeId;
    private List<RingId> _sortedNodeIds;

    /// <summary>Creates a ring with the given node IDs. The first node serves the page.</summary>
    public FakeRingInspector(int bits, params int[] nodes)
        : this(
            new IdSpace(bits, KeyHashAlgorithm.Adler32),
            [.. nodes.Select(node => new IdSpace(bits, KeyHashAlgorithm.Adler32).NumberToId(node))]
        ) { }

    private FakeRingInspector(IdSpace space, IReadOnlyList<RingId> nodes)
    {
        _idSpace = space;
        _localNodeId = nodes[0];
        for (var index = 0; index < nodes.Count; index++)
        {
            _nodeInfoById[nodes[index]] = ($"127.0.0.1:{20000 + index}", 0, NodeSummary.LiveState);
        }

        _sortedNodeIds = [.. nodes.Order()];
    }

    /// <summary>The number of times that the ring was inspected.</summary>
    public int GetRingCallCount { get; private set; }

    /// <summary>The error to include in subsequent snapshots.</summary>
    public string? ReportedRingErrorMessage { get; set; }

    /// <summary>The failure to raise when the ring is inspected.</summary>
    public Exception? GetRingExceptionToThrow { get; set; }

    /// <summary>Creates a ring whose node IDs are hashes of their addresses, as in the paper.</summary>
    public static FakeRingInspector CreateSha1Ring(int count) =>
        new(
            IdSpace.FullWidthSha1,
            [
                .. Enumerable
                    .Range(0, count)
                    .Select(index => IdSpace.FullWidthSha1.HashNodeAddress($"10.0.0.1:{index}", 0)),
            ]
        );

    public string FormatNodeIdAsHex(int number) => _idSpace.NumberToId(number).ToString();

    public void AddNode(int number, string address, long keys = 0) =>
        SetNode(_idSpace.NumberToId(number), (address, keys, NodeSummary.LiveState));

    public void MarkNodeUnresponsive(int number) =>
        SetNode(
            _idSpace.NumberToId(number),
            (_nodeInfoById[_idSpace.NumberToId(number)].Address, 0, NodeSummary.UnresponsiveState)
        );

    public void RemoveNode(int number)
    {
        lock (_lock)
        {
            _nodeInfoById.Remove(_idSpace.NumberToId(number));
            _sortedNodeIds = [.. _nodeInfoById.Keys.Order()];
        }
    }

    /// <summary>Saves a text under a key at its owner.</summary>
    public void SaveKey(string key, string text)
    {
        lock (_lock)
        {
            _textsByKey[key] = text;
            var owner = FindSuccessor(_idSpace.HashKey(key));
            var (address, keys, state) = _nodeInfoById[owner];
            _nodeInfoById[owner] = (address, keys + 1, state);
        }
    }

    public Task<RingInfo> GetRingAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            if (GetRingExceptionToThrow is not null)
            {
                return Task.FromException<RingInfo>(GetRingExceptionToThrow);
            }

            GetRingCallCount++;
            var nodes = _sortedNodeIds.Select(id => new NodeSummary(
                id.ToString(),
                _idSpace.FormatId(id),
                id.RingFraction,
                _nodeInfoById[id].Address,
                _nodeInfoById[id].Keys,
                CountReplicatedKeys(id),
                _nodeInfoById[id].State
            ));
            return Task.FromResult(
                new RingInfo(
                    _localNodeId.ToString(),
                    _idSpace.Bits,
                    _idSpace.HashAlgorithm == KeyHashAlgorithm.Adler32 ? "registry" : "ring",
                    3,
                    [.. nodes],
                    ReportedRingErrorMessage
                )
            );
        }
    }

    public Task<NodeDetails?> GetNodeAsync(string id, CancellationToken ct)
    {
        lock (_lock)
        {
            if (!RingId.TryParse(id, out var node) || !_nodeInfoById.TryGetValue(node, out var nodeState))
            {
                return Task.FromResult<NodeDetails?>(null);
            }

            var predecessor = GetNodeAtOffset(node, -1);
            var successors = Enumerable
                .Range(1, Math.Min(3, _nodeInfoById.Count))
                .Select(steps => GetNodeAtOffset(node, steps).ToString())
                .Distinct(StringComparer.Ordinal);
            return Task.FromResult<NodeDetails?>(
                new NodeDetails(
                    id,
                    _idSpace.FormatId(node),
                    nodeState.Address,
                    predecessor.ToString(),
                    [.. successors],
                    ComputeFingers(node),
                    nodeState.Keys,
                    CountReplicatedKeys(node),
                    predecessor.RingFraction
                )
            );
        }
    }

    public Task<LookupInfo> LookupAsync(string key, CancellationToken ct)
    {
        lock (_lock)
        {
            var keyId = _idSpace.HashKey(key);
            var owner = FindSuccessor(keyId);
            var path = new List<RingId> { _localNodeId };
            while (path[^1] != owner)
            {
                var current = path[^1];
                var precedingFingers = Enumerable
                    .Range(0, _idSpace.Bits)
                    .Select(index => FindSuccessor(_idSpace.GetFingerStart(current, index)))
                    .Where(node => node.IsStrictlyBetween(current, keyId));
                path.Add(
                    precedingFingers.Any()
                        ? precedingFingers.MaxBy(node => node - current)
                        : GetNodeAtOffset(current, 1)
                );
            }

            var found = _textsByKey.TryGetValue(key, out var text);
            return Task.FromResult(
                new LookupInfo(
                    key,
                    _idSpace.FormatId(keyId),
                    keyId.RingFraction,
                    [.. path.Select(node => node.ToString())],
                    owner.ToString(),
                    found,
                    text,
                    null
                )
            );
        }
    }

    private void SetNode(RingId id, (string, long, string) node)
    {
        lock (_lock)
        {
            _nodeInfoById[id] = node;
            _sortedNodeIds = [.. _nodeInfoById.Keys.Order()];
        }
    }

    private List<FingerGroupInfo> ComputeFingers(RingId node)
    {
        var fingers = new List<FingerGroupInfo>();
        for (var index = 0; index < _idSpace.Bits; index++)
        {
            var start = _idSpace.GetFingerStart(node, index);
            var target = FindSuccessor(start).ToString();
            if (fingers.Count > 0 && fingers[^1].Node == target)
            {
                fingers[^1] = fingers[^1] with { LastIndex = index + 1 };
            }
            else
            {
                fingers.Add(new FingerGroupInfo(index + 1, index + 1, start.RingFraction, target));
            }
        }

        return fingers;
    }

    private RingId FindSuccessor(RingId id)
    {
        var index = _sortedNodeIds.BinarySearch(id);
        return _sortedNodeIds[(index < 0 ? ~index : index) % _sortedNodeIds.Count];
    }

    // Returns the node that is the given number of steps clockwise.
    private RingId GetNodeAtOffset(RingId node, int steps) =>
        _sortedNodeIds[(_sortedNodeIds.BinarySearch(node) + steps + (3 * _sortedNodeIds.Count)) % _sortedNodeIds.Count];

    private long CountReplicatedKeys(RingId node) =>
        Enumerable
            .Range(1, Math.Min(2, _nodeInfoById.Count - 1))
            .Sum(steps => _nodeInfoById[GetNodeAtOffset(node, -steps)].Keys);
}
