using System.Text;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Maintenance;
using Ordo.Chord.Core.Messages;
using Ordo.Chord.Core.Routing;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Operations;

/// <summary>Takes operations from clients and other nodes, and brings them to the owners of their keys.</summary>
/// <remarks>
/// What is not this node's goes to the next node on its way (recursive lookup). When no outcome comes back, the owner
/// is looked up step by step (iterative lookup) and asked again, with the same stamp, until the time is over.
/// </remarks>
internal sealed class OperationRouter(
    NodeContext context,
    RoutingTable table,
    Membership membership,
    ChordProtocol protocol,
    OwnedKeyRange range,
    OperationExecutor executor
)
{
    /// <summary>How many operations of clients may be open at one node.</summary>
    private const int MaxPendingOperations = 16 * 1024;

    /// <summary>
    /// How many bytes of texts may be open at one node: all of them may stand on one link, which takes twice as much.
    /// </summary>
    private const int MaxPendingBytes = 16 * 1024 * 1024;

    /// <summary>How many operations may wait for this node to know whether they are its own.</summary>
    private const int MaxDeferredOperations = 4096;

    private readonly Dictionary<ulong, PendingOperation> _pendingOperations = [];
    private readonly Queue<(Instant DueAt, ulong RequestId)> _retryQueue = new();
    private readonly Queue<(Instant Deadline, Operation Operation)> _deferredOperations = new();
    private long _pendingBytes;
    private ulong _lastRequestId = context.Random.NextUInt64() >> 1; // Outcomes for an earlier life of this node find no operation.

    /// <summary>When the next operation is to be tried again.</summary>
    public Instant NextDeadline => _retryQueue.TryPeek(out var first) ? first.DueAt : Instant.DistantFuture;

    /// <summary>Begins an operation for a client.</summary>
    /// <returns>Its number: the outcome carries it.</returns>
    public ulong Submit(OperationKind kind, string key, string? text)
    {
        var requestId = ++_lastRequestId;
        var operation = new Operation(
            context.Self,
            requestId,
            kind,
            key,
            context.Options.IdSpace.HashKey(key),
            text,
            context.Random.NextUInt64() | 1,
            [],
            IsAddressedToOwner: false,
            IsRetry: false
        );
        if (ValidateOperation(operation) is { } error)
        {
            context.Outbox.AddOutcome(new OperationOutcome(requestId, OutcomeKind.Rejected, null, null, [], error));
            return requestId;
        }

        _pendingOperations.Add(
            requestId,
            new PendingOperation(operation, context.Now + context.Options.OperationTimeout)
        );
        _pendingBytes += GetOperationTextLength(operation);
        _retryQueue.Enqueue((context.Now + context.Options.OperationRetryInterval, requestId));
        Route(operation);
        return requestId;
    }

    /// <summary>Takes an operation one step further: to its key here, or to the next node.</summary>
    public void Route(Operation operation)
    {
        operation = operation with { VisitedNodes = [.. operation.VisitedNodes, context.Self] };
        if (operation.VisitedNodes.Count > context.Options.MaxHops)
        {
            RejectOperation(
                operation,
                $"the lookup passed {context.Options.MaxHops} nodes and found no owner: the ring is not whole, try again"
            );
        }
        else if (range.Owns(operation.KeyId))
        {
            HandleOperationInOwnedRange(operation);
        }
        else if (FindNextHop(operation, out var isOwner) is { } next)
        {
            context.Send(next, operation with { IsAddressedToOwner = isOwner });
        }
        else
        {
            DeferOperation(operation);
        }
    }

    private void HandleOperationInOwnedRange(Operation operation)
    {
        if (membership.HandoverTarget is { } handoverTarget)
        {
            context.Send(handoverTarget, operation with { IsAddressedToOwner = true });
        }
        else if (executor.CanServe(operation))
        {
            executor.Submit(operation);
        }
        else
        {
            DeferOperation(operation);
        }
    }

    public void CompleteOperation(OperationOutcome outcome)
    {
        if (_pendingOperations.Remove(outcome.RequestId, out var pending))
        {
            _pendingBytes -= GetOperationTextLength(pending.Operation);
            context.Outbox.AddOutcome(outcome);
        }
    }

    /// <summary>Tells whoever began an operation how it ended.</summary>
    public void SendOutcome(Operation operation, OutcomeKind kind, string? text, string? error)
    {
        var outcome = new OperationOutcome(
            operation.RequestId,
            kind,
            context.Self,
            text,
            operation.VisitedNodes,
            error
        );
        if (operation.OriginNode == context.Self)
        {
            CompleteOperation(outcome);
        }
        else
        {
            context.Send(operation.OriginNode, outcome);
        }
    }

    /// <summary>Ends what was not begun. Of a write that came more than once nobody can say that.</summary>
    public void RejectOperation(Operation operation, string error)
    {
        var mayHaveBeenApplied = operation.IsRetry && operation.Kind.IsWrite();
        SendOutcome(operation, mayHaveBeenApplied ? OutcomeKind.Unknown : OutcomeKind.Rejected, null, error);
    }

    /// <summary>Looks again at what waits for this node's range to become clear.</summary>
    public void RetryDeferredOperations()
    {
        for (var remaining = _deferredOperations.Count; remaining > 0; remaining--)
        {
            var (deadline, operation) = _deferredOperations.Dequeue();
            if (deadline > context.Now)
            {
                RouteDeferredOperation(deadline, operation);
            }
        }
    }

    /// <summary>Tries again what has no outcome, and ends what has had its time.</summary>
    public void Tick()
    {
        while (_retryQueue.TryPeek(out var first) && first.DueAt <= context.Now)
        {
            _retryQueue.Dequeue();
            if (!_pendingOperations.TryGetValue(first.RequestId, out var pending))
            {
                continue;
            }

            if (pending.Deadline <= context.Now)
            {
                CompleteAsTimedOut(pending.Operation);
            }
            else
            {
                _retryQueue.Enqueue((context.Now + context.Options.OperationRetryInterval, first.RequestId));
                RetryWithIterativeLookup(pending.Operation);
            }
        }
    }

    /// <summary>
    /// Returns the next hop, and whether the successor list shows that it owns the key.
    /// </summary>
    private NodeRef? FindNextHop(Operation operation, out bool isOwner)
    {
        var keyId = operation.KeyId;
        isOwner = true;
        if (operation.IsAddressedToOwner)
        {
            // Whoever sent it does not know the node before this one yet.
            return table.Predecessor;
        }

        var successorCount = context.Options.UsesRegistry
            ? Math.Min(1, table.Successors.Count)
            : table.Successors.Count;
        for (var i = 0; i < successorCount; i++)
        {
            if (keyId.IsInRange(context.Self.Id, table.Successors[i].Id))
            {
                return table.Successors[i];
            }
        }

        isOwner = false;
        return protocol.ClosestPrecedingFinger(keyId);
    }

    private void RetryWithIterativeLookup(Operation operation) => protocol.FindSuccessor(operation.KeyId, result =>
        {
            if (result.Owner is null || !_pendingOperations.ContainsKey(operation.RequestId))
            {
                return;
            }

            NodeRef[] path = [context.Self, .. result.Path];
            if (result.Owner == context.Self)
            {
                Route(operation with { IsRetry = true });
            }
            else
            {
                context.Send(
                    result.Owner,
                    operation with
                    {
                        VisitedNodes = path[..^1],
                        IsAddressedToOwner = true,
                        IsRetry = true,
                    }
                );
            }
        });

    private void CompleteAsTimedOut(Operation operation)
    {
        var isRead = operation.Kind is OperationKind.Find or OperationKind.Get or OperationKind.Locate;
        var error =
            $"no owner of place {context.Options.IdSpace.FormatId(operation.KeyId)} answered within {context.Options.OperationTimeout.TotalSeconds} s";
        CompleteOperation(
            new OperationOutcome(
                operation.RequestId,
                OutcomeKind.Unknown,
                null,
                null,
                [context.Self],
                isRead ? $"{error}: try again" : $"{error}: look whether it was done"
            )
        );
    }

    private void DeferOperation(Operation operation)
    {
        if (_deferredOperations.Count >= MaxDeferredOperations)
        {
            RejectOperation(operation, "the ring is being mended: try again");
        }
        else
        {
            _deferredOperations.Enqueue((context.Now + context.Options.OperationTimeout, operation));
        }
    }

    private void RouteDeferredOperation(Instant deadline, Operation operation)
    {
        if (
            range.Owns(operation.KeyId)
                ? executor.CanServe(operation) || membership.HandoverTarget is not null
                : FindNextHop(operation, out _) is not null
        )
        {
            // Its last step was here. It has waited, and its origin may have sent it again meanwhile.
            Route(operation with { VisitedNodes = [.. GetPathWithoutLastHop(operation)], IsRetry = true });
        }
        else
        {
            _deferredOperations.Enqueue((deadline, operation));
        }
    }

    private static IEnumerable<NodeRef> GetPathWithoutLastHop(Operation operation)
    {
        for (var i = 0; i < operation.VisitedNodes.Count - 1; i++)
        {
            yield return operation.VisitedNodes[i];
        }
    }

    private static int GetOperationTextLength(Operation operation) => operation.Text?.Length ?? 0;

    private string? ValidateOperation(Operation operation)
    {
        if (!membership.IsOnRing)
        {
            return "this node is on no ring";
        }

        if (
            _pendingOperations.Count >= MaxPendingOperations
            || (_pendingBytes > 0 && _pendingBytes + GetOperationTextLength(operation) > MaxPendingBytes)
        )
        {
            return "this node has too much to do: try again";
        }

        if (Encoding.UTF8.GetByteCount(operation.Key) is var keyBytes and > ChordOptions.MaxKeyBytes)
        {
            return $"the key has {keyBytes} bytes, allowed are {ChordOptions.MaxKeyBytes}";
        }

        return
            operation.Text is { } text
            && Encoding.UTF8.GetByteCount(text) is var textBytes and > ChordOptions.MaxTextBytes
            ? $"the text has {textBytes} bytes, allowed are {ChordOptions.MaxTextBytes}"
            : null;
    }

    private sealed record PendingOperation(Operation Operation, Instant Deadline);
}
