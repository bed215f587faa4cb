using Ordo.Chord.Core;
using Ordo.Chord.Web;

namespace Ordo.Chord.Tests.Web;

/// <summary>
/// A ring that is always in order, without nodes: who is in it is set, and tables and ways are computed as the paper
/// defines them.
/// </summary>
internal sealed class FakeRingInspector : IRingInspector
{
    private readonly Lock _lock = new();
    private readonly IdSpace _idSpace;
    private readonly Dictionary<RingId, (string Address, long Keys, string State)> _nodes = [];
    private readonly Dictionary<string, string> _textsByKey = [];
    private readonly RingId _selfId;
    private List<RingId> _sortedIds;

    /// <summary>
    /// A ring of numbered places with nodes at some of them; the first one is the node whose page it is.
    /// </summary>
    public FakeRingInspector(int bits, params int[] nodes)
        : this(
            new IdSpace(bits, KeyHashAlgorithm.Adler32),
            [.. nodes.Select(node => new IdSpace(bits, KeyHashAlgorithm.Adler32).NumberToId(node))]
        ) { }

    private FakeRingInspector(IdSpace space, IReadOnlyList<RingId> nodes)
    {
        _idSpace = space;
        _selfId = nodes[0];
        for (var index = 0; index < nodes.Count; index++)
        {
            _nodes[nodes[index]] = ($"127.0.0.1:{20000 + index}", 0, NodeSummary.LiveState);
        }

        _sortedIds = [.. nodes.Order()];
    }

    /// <summary>How often somebody looked at the ring.</summary>
    public int GetRingCallCount { get; private set; }

    /// <summary>What the next pictures say is wrong.</summary>
    public string? RingInfoError { get; set; }

    /// <summary>What looking at the ring fails with.</summary>
    public Exception? ExceptionToThrow { get; set; }

    /// <summary>A ring of the paper, of that many nodes at the places of their addresses.</summary>
    public static FakeRingInspector CreateSha1Ring(int count) =>
        new(
            IdSpace.Sha1,
            [.. Enumerable.Range(0, count).Select(index => IdSpace.Sha1.HashNodeAddress($"10.0.0.1:{index}", 0))]
        );

    public string FormatId(int number) => _idSpace.NumberToId(number).ToString();

    public void AddNode(int number, string address, long keys = 0) =>
        SetNode(_idSpace.NumberToId(number), (address, keys, NodeSummary.LiveState));

    public void MarkUnresponsive(int number) =>
        SetNode(
            _idSpace.NumberToId(number),
            (_nodes[_idSpace.NumberToId(number)].Address, 0, NodeSummary.UnresponsiveState)
        );

    public void RemoveNode(int number)
    {
        lock (_lock)
        {
            _nodes.Remove(_idSpace.NumberToId(number));
            _sortedIds = [.. _nodes.Keys.Order()];
        }
    }

    /// <summary>Saves a text under a key at its owner.</summary>
    public void SaveKey(string key, string text)
    {
        lock (_lock)
        {
            _textsByKey[key] = text;
            var owner = FindSuccessor(_idSpace.HashKey(key));
            var (address, keys, state) = _nodes[owner];
            _nodes[owner] = (address, keys + 1, state);
        }
    }

    public Task<RingInfo> GetRingAsync(CancellationToken ct)
    {
        lock (_lock)
        {
            if (ExceptionToThrow is not null)
            {
                return Task.FromException<RingInfo>(ExceptionToThrow);
            }

            GetRingCallCount++;
            var nodes = _sortedIds.Select(id => new NodeSummary(
                id.ToString(),
                _idSpace.FormatId(id),
                id.RingFraction,
                _nodes[id].Address,
                _nodes[id].Keys,
                CountReplicatedKeys(id),
                _nodes[id].State
            ));
            return Task.FromResult(
                new RingInfo(
                    _selfId.ToString(),
                    _idSpace.Bits,
                    _idSpace.HashAlgorithm == KeyHashAlgorithm.Adler32 ? "registry" : "ring",
                    3,
                    [.. nodes],
                    RingInfoError
                )
            );
        }
    }

    public Task<NodeDetails?> GetNodeAsync(string id, CancellationToken ct)
    {
        lock (_lock)
        {
            if (!RingId.TryParse(id, out var node) || !_nodes.TryGetValue(node, out var nodeState))
            {
                return Task.FromResult<NodeDetails?>(null);
            }

            var predecessor = GetNodeAtOffset(node, -1);
            var successors = Enumerable
                .Range(1, Math.Min(3, _nodes.Count))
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
                    predecessor.RingFraction,
                    "ordo"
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
            var path = new List<RingId> { _selfId };
            while (path[^1] != owner)
            {
                var current = path[^1];
                var precedingFingers = Enumerable
                    .Range(0, _idSpace.Bits)
                    .Select(index => FindSuccessor(_idSpace.GetFingerStart(current, index)))
                    .Where(node => node.IsBetween(current, keyId));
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
            _nodes[id] = node;
            _sortedIds = [.. _nodes.Keys.Order()];
        }
    }

    private List<FingerInfo> ComputeFingers(RingId node)
    {
        var fingers = new List<FingerInfo>();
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
                fingers.Add(new FingerInfo(index + 1, index + 1, start.RingFraction, target));
            }
        }

        return fingers;
    }

    private RingId FindSuccessor(RingId id)
    {
        var index = _sortedIds.BinarySearch(id);
        return _sortedIds[(index < 0 ? ~index : index) % _sortedIds.Count];
    }

    // A node so many steps clockwise.
    private RingId GetNodeAtOffset(RingId node, int steps) =>
        _sortedIds[(_sortedIds.BinarySearch(node) + steps + (3 * _sortedIds.Count)) % _sortedIds.Count];

    private long CountReplicatedKeys(RingId node) =>
        Enumerable.Range(1, Math.Min(2, _nodes.Count - 1)).Sum(steps => _nodes[GetNodeAtOffset(node, -steps)].Keys);
}
