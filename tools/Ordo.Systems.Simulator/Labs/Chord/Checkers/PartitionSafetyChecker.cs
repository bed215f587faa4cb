using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core.Messages;
using Ordo.Systems.Simulator.Labs.Chord.Churn;

namespace Ordo.Systems.Simulator.Labs.Chord.Checkers;

/// <summary>
/// Checks the guarantees that hold despite a network partition. Writes that were acknowledged before the partition must
/// not be lost. Values that were overwritten or removed before the partition must not reappear. Every value that is
/// read must have been written by a client.
/// </summary>
internal static class PartitionSafetyChecker
{
    /// <summary>Throws if a final value or the result of a read violates these guarantees.</summary>
    /// <param name="history">The operations of all clients.</param>
    /// <param name="partitionedAt">The start of the first partition.</param>
    /// <param name="finalTexts">The final value of each key.</param>
    public static void Check(
        OperationHistory history,
        Instant partitionedAt,
        IReadOnlyDictionary<string, string?> finalTexts
    )
    {
        foreach (var (key, operations) in history.OperationsByKey)
        {
            foreach (var operation in operations)
            {
                if (
                    operation.ReturnedValue is { } returnedText
                    && FindWriteOfValue(operations, partitionedAt, returnedText) is null
                )
                {
                    throw new InvariantViolationException(
                        nameof(PartitionSafetyChecker),
                        $"'{key}' returned {returnedText}, which no client wrote\n  {string.Join("\n  ", operations)}"
                    );
                }
            }

            if (
                finalTexts.TryGetValue(key, out var text)
                && ValidateFinalValue(operations, partitionedAt, text) is { } error
            )
            {
                throw new InvariantViolationException(
                    nameof(PartitionSafetyChecker),
                    $"'{key}' has final value {text ?? "(none)"}: {error}\n  {string.Join("\n  ", operations)}"
                );
            }
        }
    }

    /// <summary>Returns the reason why a final value is invalid, or null if it is valid.</summary>
    public static string? ValidateFinalValue(
        IReadOnlyList<KeyOperation> operations,
        Instant partitionedAt,
        string? text
    )
    {
        var writer = text is null ? null : FindWriteOfValue(operations, partitionedAt, text);
        if (text is not null && writer is null)
        {
            return "no client wrote it";
        }

        foreach (var later in operations)
        {
            if (
                IsAcknowledgedWrite(later)
                && later.CompletedAt < partitionedAt
                && writer is { IsOutcomeKnown: true }
                && writer.CompletedAt < later.StartedAt
            )
            {
                return $"it was overwritten by {later}";
            }
        }

        return text is null && FindWriteThatMustSurvive(operations, partitionedAt) is { } lost
            ? $"the write {lost} was lost, although no client removed the key"
            : null;
    }

    /// <summary>
    /// Finds a write that proves that the key must still exist. Such a write was acknowledged before the partition, and
    /// no remove operation can have taken effect after it.
    /// </summary>
    private static KeyOperation? FindWriteThatMustSurvive(IReadOnlyList<KeyOperation> operations, Instant partitionedAt)
    {
        foreach (var write in operations)
        {
            if (
                IsAcknowledgedWrite(write)
                && write.Kind != OperationKind.Remove
                && write.CompletedAt < partitionedAt
                && !MayHaveBeenRemoved(operations, write)
            )
            {
                return write;
            }
        }

        return null;
    }

    private static bool MayHaveBeenRemoved(IReadOnlyList<KeyOperation> operations, KeyOperation write)
    {
        foreach (var other in operations)
        {
            if (
                other != write
                && other.Kind == OperationKind.Remove
                && other.Outcome != OutcomeKind.Rejected
                && (other.CompletedAt > write.StartedAt || !other.IsOutcomeKnown)
            )
            {
                return true;
            }
        }

        return false;
    }

    private static bool IsAcknowledgedWrite(KeyOperation operation) =>
        operation.IsWrite && operation.IsOutcomeKnown && operation.Outcome == OutcomeKind.Success;

    /// <summary>
    /// Finds the operation that may have written a value. During a partition, one side may store the value even though
    /// the other side reports that the key already exists.
    /// </summary>
    private static KeyOperation? FindWriteOfValue(
        IReadOnlyList<KeyOperation> operations,
        Instant partitionedAt,
        string text
    )
    {
        foreach (var operation in operations)
        {
            if (
                operation.IsWrite
                && operation.ValueToWrite == text
                && (
                    operation.Outcome is OutcomeKind.Success or OutcomeKind.Unknown
                    || (operation.Outcome == OutcomeKind.AlreadyExists && operation.CompletedAt >= partitionedAt)
                )
            )
            {
                return operation;
            }
        }

        return null;
    }
}
