using Ordo.Chord.Core.Messages;

namespace Ordo.Chord.Core.Routing;

/// <summary>What a lookup found.</summary>
/// <param name="Owner">The first living node at the place or behind it; null when the way ended nowhere.</param>
/// <param name="Path">The nodes that answered, in order, the owner last.</param>
/// <param name="TimeoutCount">How many nodes on the way did not answer.</param>
internal sealed record LookupResult(NodeRef? Owner, IReadOnlyList<NodeRef> Path, int TimeoutCount);

/// <summary>Finds the owner of a place step by step (iterative lookup, Stoica et al. 2001, §4.3).</summary>
/// <remarks>
/// Each node asked names nearer ones, until one that lies just before the place tells who is behind it and that one
/// answers. A silent node is passed over for the next best that is known. What a node far before the place knows of its
/// successors is old: as long as a dead node stands between the place and the one that would be the owner, the nodes
/// nearer to the place are asked as well, since somebody may have joined there.
/// </remarks>
internal sealed class IterativeLookup(
    NodeContext context,
    RequestTracker requests,
    RingId target,
    Action<LookupResult> callback
)
{
    /// <summary>Where a lookup ends that finds more and more nodes and no owner: a ring whose nodes lie.</summary>
    private const int MaxQueries = 512;

    private readonly HashSet<NodeRef> _seenNodes = [];
    private readonly List<NodeRef> _precedingNodesToQuery = [];
    private readonly List<NodeRef> _ownerCandidatesToQuery = [];
    private readonly HashSet<NodeRef> _seenOwnerCandidates = [];
    private readonly List<NodeRef> _path = [];
    private LookupStepResponse? _localStepResponse;
    private NodeRef? _bestOwnerSoFar;
    private NodeRef? _closestPrecedingNode;
    private bool _mayHaveCloserOwner;
    private int _queryCount;
    private int _timeoutCount;

    public void StartLocally(LookupStepResponse localStep)
    {
        _localStepResponse = localStep;
        if (localStep.OwnsTarget)
        {
            _bestOwnerSoFar = context.Self;
            Complete();
            return;
        }

        AddCandidates(localStep);
        QueryNextNode();
    }

    /// <summary>Begins at whichever node there is at an address.</summary>
    public void StartAtAddress(string address)
    {
        _queryCount++;
        requests.SendToAddress(
            address,
            requestId => new LookupStepRequest(requestId, target),
            (responder, response) =>
            {
                if (response is LookupStepResponse step)
                {
                    _seenNodes.Add(responder);
                    HandleStepResponse(responder, step);
                }
                else
                {
                    _timeoutCount++;
                    Complete();
                }
            }
        );
    }

    /// <summary>
    /// Asks the best node not asked yet: one that may be the owner, else the one nearest before the place.
    /// </summary>
    private void QueryNextNode()
    {
        var next = PopClosestCandidate(_ownerCandidatesToQuery, static (candidate, target) => candidate.Id - target);
        if (next is null && (_bestOwnerSoFar is null || _mayHaveCloserOwner))
        {
            next = PopClosestCandidate(_precedingNodesToQuery, static (candidate, target) => target - candidate.Id);
            next = _bestOwnerSoFar is not null && next is not null && !IsClosestPrecedingSoFar(next) ? null : next;
        }

        if (next is null || ++_queryCount > MaxQueries)
        {
            Complete();
        }
        else if (next == context.Self && _localStepResponse is not null)
        {
            HandleStepResponse(next, _localStepResponse);
        }
        else
        {
            QueryNode(next);
        }
    }

    private bool IsClosestPrecedingSoFar(NodeRef candidate) =>
        _closestPrecedingNode is null || target - candidate.Id < target - _closestPrecedingNode.Id;

    private void QueryNode(NodeRef next) =>
        requests.Send(
            next,
            requestId => new LookupStepRequest(requestId, target),
            response =>
            {
                if (response is LookupStepResponse step)
                {
                    HandleStepResponse(next, step);
                }
                else
                {
                    _timeoutCount++;
                    QueryNextNode();
                }
            }
        );

    private void HandleStepResponse(NodeRef responder, LookupStepResponse step)
    {
        if (step != _localStepResponse)
        {
            _path.Add(responder);
        }

        if (step.OwnsTarget)
        {
            _bestOwnerSoFar = responder;
            Complete();
        }
        else if (_seenOwnerCandidates.Contains(responder))
        {
            // The nearest one known to live. Only one that joined before it can be nearer: its predecessor or,
            // if that has died, one that those before both may know.
            _bestOwnerSoFar = responder;
            _ownerCandidatesToQuery.Clear();
            _mayHaveCloserOwner =
                step.Predecessor is not { } predecessor || predecessor.Id - target < responder.Id - target;
            if (_mayHaveCloserOwner && step.Predecessor is { } closerOwner)
            {
                AddOwnerCandidate(closerOwner);
            }

            QueryNextNode();
        }
        else
        {
            _closestPrecedingNode =
                step.OwnerCandidates.Count > 0 && IsClosestPrecedingSoFar(responder)
                    ? responder
                    : _closestPrecedingNode;
            AddCandidates(step);
            QueryNextNode();
        }
    }

    private void AddCandidates(LookupStepResponse step)
    {
        foreach (var owner in step.OwnerCandidates)
        {
            AddOwnerCandidate(owner);
        }

        foreach (var closer in step.ClosestPrecedingNodes)
        {
            if (_seenNodes.Add(closer))
            {
                _precedingNodesToQuery.Add(closer);
            }
        }
    }

    private void AddOwnerCandidate(NodeRef owner)
    {
        if (_seenNodes.Add(owner) && (_bestOwnerSoFar is null || owner.Id - target < _bestOwnerSoFar.Id - target))
        {
            _seenOwnerCandidates.Add(owner);
            _ownerCandidatesToQuery.Add(owner);
        }
    }

    private NodeRef? PopClosestCandidate(List<NodeRef> candidates, Func<NodeRef, RingId, RingId> distance)
    {
        NodeRef? best = null;
        foreach (var candidate in candidates)
        {
            if (best is null || distance(candidate, target) < distance(best, target))
            {
                best = candidate;
            }
        }

        if (best is not null)
        {
            candidates.Remove(best);
        }

        return best;
    }

    private void Complete()
    {
        if (_bestOwnerSoFar is not null && _path.Remove(_bestOwnerSoFar))
        {
            _path.Add(_bestOwnerSoFar);
        }

        callback(new LookupResult(_bestOwnerSoFar, _path, _timeoutCount));
    }
}
