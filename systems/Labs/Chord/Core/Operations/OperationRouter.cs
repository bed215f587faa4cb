using System.Text;
using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Labs.Chord.Core.Routing;

namespace Ordo.Systems.Labs.Chord.Core.Operations;

/// <summary>Routes operations from clients and other nodes to the owners of their keys.</summary>
/// <remarks>
/// An operation is first forwarded hop by hop (recursive lookup). If no outcome arrives, the origin finds the owner
/// with an iterative lookup and resends the operation with the same operation ID. It retries until the operation times
/// out.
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
    private const int MaxPendingOperations = 16 * 1024;

    /// <summary>
    /// The maximum total length of the values of all pending operations. All of the values may be sent to the same
    /// peer, so the limit is half the capacity of the send queue to one peer.
    /// </summary>
    private const int MaxPendingBytes = 16 * 1024 * 1024;

    /// <summary>
    /// The maximum number of deferred operations. This node defers an operation while it can neither serve nor forward
    /// it.
    /// </summary>
    private const int MaxDeferredOperations = 4096;

    private readonly Dictionary<ulong, PendingOperation> _pendingOperations = [];
    private readonly Queue<(Instant DueAt, ulong RequestId)> _retryQueue = new();
    private readonly Queue<(Instant Deadline, Operation Operation)> _deferredOperations = new();
    private long _pendingBytes;

    // Request IDs start at a random number, so that a delayed outcome from before a restart does not match a new
    // operation.
    private ulong _lastRequestId = context.Random.NextUInt64() >> 1;

    /// <summary>The time at which the next retry of an operation is due.</summary>
    public Instant NextDeadline => _retryQueue.TryPeek(out var first) ? first.DueAt : Instant.DistantFuture;

    /// <summary>Starts a client's operation.</summary>
    /// <returns>The request ID that its outcome will have.</returns>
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

    /// <summary>Executes an operation locally, forwards it, or defers it if neither is possible yet.</summary>
    public void Route(Operation operation)
    {
        operation = operation with { VisitedNodes = [.. operation.VisitedNodes, context.Self] };
        if (operation.VisitedNodes.Count > context.Options.MaxHops)
        {
            RejectOperation(
                operation,
                $"the lookup did not find the key's owner within {context.Options.MaxHops} hops. Try again "
                    + "after the ring stabilizes"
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

    /// <summary>Sends an operation's outcome to the node that received the operation from the client.</summary>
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

    /// <summary>
    /// Reports that an operation was rejected. For a retried write, reports that the outcome is unknown, because
    /// another attempt may have been applied.
    /// </summary>
    public void RejectOperation(Operation operation, string error)
    {
        var mayHaveBeenApplied = operation.IsRetry && operation.Kind.IsWrite();
        SendOutcome(operation, mayHaveBeenApplied ? OutcomeKind.Unknown : OutcomeKind.Rejected, null, error);
    }

    /// <summary>Routes the deferred operations that can now proceed, and drops the expired ones.</summary>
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

    /// <summary>Retries operations that have no outcome yet, and fails those that have timed out.</summary>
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
    /// Returns the node to forward an operation to, or null if there is none. <paramref name="isOwner"/> is true if
    /// that node is believed to own the key.
    /// </summary>
    private NodeRef? FindNextHop(Operation operation, out bool isOwner)
    {
        var keyId = operation.KeyId;
        isOwner = true;
        if (operation.IsAddressedToOwner)
        {
            // The sender assumed that this node owns the key, because the sender does not know about this node's new
            // predecessor yet. Forward the operation to that predecessor.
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
            $"the node that owns the key (ring ID {context.Options.IdSpace.FormatId(operation.KeyId)}) did "
            + $"not respond within {context.Options.OperationTimeout.TotalSeconds} s";
        CompleteOperation(
            new OperationOutcome(
                operation.RequestId,
                OutcomeKind.Unknown,
                null,
                null,
                [context.Self],
                isRead ? $"{error}. Try again" : $"{error}. Check whether the write was applied"
            )
        );
    }

    private void DeferOperation(Operation operation)
    {
        if (_deferredOperations.Count >= MaxDeferredOperations)
        {
            RejectOperation(operation, "too many operations are waiting for the ring to stabilize. Try again");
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
            // Remove this node from the operation's list of visited nodes, because Route adds it again. Mark the
            // operation as a retry, because the node that started the operation may have resent it while this copy was
            // waiting.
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
            return "this node is not in a ring. Try another node";
        }

        if (
            _pendingOperations.Count >= MaxPendingOperations
            || (_pendingBytes > 0 && _pendingBytes + GetOperationTextLength(operation) > MaxPendingBytes)
        )
        {
            return "this node is overloaded. Try again";
        }

        if (Encoding.UTF8.GetByteCount(operation.Key) is var keyBytes and > ChordOptions.MaxKeyBytes)
        {
            return $"the key has {keyBytes} bytes, but the limit is {ChordOptions.MaxKeyBytes}";
        }

        return
            operation.Text is { } text
            && Encoding.UTF8.GetByteCount(text) is var textBytes and > ChordOptions.MaxTextBytes
            ? $"the value has {textBytes} bytes, but the limit is {ChordOptions.MaxTextBytes}"
            : null;
    }

    private sealed record PendingOperation(Operation Operation, Instant Deadline);
}
