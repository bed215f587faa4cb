namespace Ordo.Systems.Labs.Chord.Core.Routing;

/// <summary>A node's predecessor, successor list and finger table.</summary>
internal sealed class RoutingTable(ChordOptions options, NodeRef self)
{
    private readonly NodeRef?[] _fingers = new NodeRef?[options.IdSpace.Bits];
    private List<NodeRef> _successors = [];
    private List<NodeRef>? _knownNodes;

    /// <summary>The previous node on the ring, or null if it is unknown.</summary>
    public NodeRef? Predecessor { get; set; }

    /// <summary>The next nodes on the ring, in clockwise order. The list never contains this node.</summary>
    public IReadOnlyList<NodeRef> Successors => _successors;

    /// <summary>The next node on the ring, or this node if it knows no other.</summary>
    public NodeRef Successor => _successors.Count > 0 ? _successors[0] : self;

    /// <summary>
    /// The finger table. Entry i is the first node whose clockwise distance from this node is at least 2^i. An entry is
    /// null if it is unknown or would point to this node.
    /// </summary>
    public IReadOnlyList<NodeRef?> Fingers => _fingers;

    public bool IsAlone => _successors.Count == 0 && Predecessor is null;

    /// <summary>
    /// Replaces the successor list. If a given node is out of clockwise order, that node and all later ones are
    /// dropped.
    /// </summary>
    /// <returns>Whether the list changed.</returns>
    public bool SetSuccessors(NodeRef? first, IReadOnlyList<NodeRef> following)
    {
        var successors = new List<NodeRef>(following.Count + 1);
        if (first is not null && first.Id != self.Id)
        {
            successors.Add(first);
        }

        for (var i = 0; i < following.Count && successors.Count < options.SuccessorListLength; i++)
        {
            var last = successors.Count > 0 ? successors[^1] : self;
            if (!following[i].Id.IsStrictlyBetween(last.Id, self.Id))
            {
                break;
            }

            successors.Add(following[i]);
        }

        if (HasSameSuccessors(successors))
        {
            return false;
        }

        _successors = successors;
        _knownNodes = null;
        return true;
    }

    public void SetFinger(int index, NodeRef node)
    {
        var finger = node == self ? null : node;
        if (_fingers[index] != finger)
        {
            _fingers[index] = finger;
            _knownNodes = null;
        }
    }

    /// <summary>Removes a node from every part of the table.</summary>
    /// <returns>Whether the table contained the node.</returns>
    public bool RemoveNode(NodeRef node)
    {
        var wasKnown = _successors.Remove(node);
        for (var i = 0; i < _fingers.Length; i++)
        {
            if (_fingers[i] == node)
            {
                _fingers[i] = null;
                wasKnown = true;
            }
        }

        if (Predecessor == node)
        {
            Predecessor = null;
            wasKnown = true;
        }

        _knownNodes = null;
        return wasKnown;
    }

    /// <summary>Returns the successors and fingers in clockwise order, with one node for each ID.</summary>
    public IReadOnlyList<NodeRef> GetKnownNodes()
    {
        if (_knownNodes is not null)
        {
            return _knownNodes;
        }

        var known = new List<NodeRef>(_successors);
        NodeRef? previous = null;
        foreach (var finger in _fingers)
        {
            if (finger is not null && finger != previous && !known.Exists(other => other.Id == finger.Id))
            {
                known.Add(finger);
            }

            previous = finger;
        }

        known.Sort((left, right) => (left.Id - self.Id).CompareTo(right.Id - self.Id));
        return _knownNodes = known;
    }

    private bool HasSameSuccessors(List<NodeRef> successors)
    {
        var isSame = successors.Count == _successors.Count;
        for (var i = 0; isSame && i < successors.Count; i++)
        {
            isSame = successors[i] == _successors[i];
        }

        return isSame;
    }
}
