using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Labs.Chord.Core.Routing;

/// <summary>The result of an iterative lookup.</summary>
/// <param name="Owner">The first live node at or after the target, or null if the lookup failed.</param>
/// <param name="Path">The nodes that responded, in order, ending with the owner.</param>
/// <param name="TimeoutCount">How many queried nodes did not respond.</param>
internal sealed record LookupResult(NodeRef? Owner, IReadOnlyList<NodeRef> Path, int TimeoutCount);

/// <summary>Finds the owner of an ID by querying one node at a time (Stoica et al. 2001, §4.3).</summary>
/// <remarks>
/// Each response lists nodes that precede the target ID and nodes that may own it. If a node does not respond, the
/// lookup tries the next closest node. The possible owners come from the responder's successor list, which may be
/// stale. If a possible owner reports that it does not own the target, the lookup may also query the nodes just before
/// the target. Those nodes may know about a recent join.
/// </remarks>
internal sealed class IterativeLookup(
    NodeContext context,
    RequestTracker requests,
    RingId target,
    Action<LookupResult> callback
)
{
    /// <summary>
    /// The maximum number of queries in one lookup. The limit ends a lookup in which faulty peers keep returning new
    /// nodes but no owner.
    /// </summary>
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

    /// <summary>
    /// Starts the lookup by sending the first query to an address. Any node at that address may respond.
    /// </summary>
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
    /// Queries the next node, or completes the lookup. Nodes at or after the target ID are queried first, closest
    /// first, because one of them may own the ID. If none remain and the owner is still uncertain, the closest node
    /// before the target is queried.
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
            // The responder reports that it does not own the target. However, no closer live node is known after the
            // target, so keep the responder as the best result so far. The real owner may be the responder's
            // predecessor. If that predecessor has failed, the nodes before the target may know the owner.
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
