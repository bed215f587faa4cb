using Ordo.Chord.Core.Messages;
using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>
/// What a ring promises that was broken in two, whose sides went on by themselves: what was acknowledged before is not
/// lost, what was overwritten or removed before does not come back, and nothing is there that nobody wrote.
/// </summary>
internal static class PartitionSafetyChecker
{
    /// <summary>Throws when a text that is there in the end, or was told, should not be.</summary>
    /// <param name="history">What clients did.</param>
    /// <param name="partitionedAt">When the network broke first.</param>
    /// <param name="finalTexts">The text of each key in the end.</param>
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
                        $"'{key}' was told as {returnedText}, which nobody wrote\n  {string.Join("\n  ", operations)}"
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
                    $"'{key}' is {text ?? "nothing"} in the end: {error}\n  {string.Join("\n  ", operations)}"
                );
            }
        }
    }

    /// <summary>What is wrong with a text in the end; null when nothing is.</summary>
    public static string? ValidateFinalValue(
        IReadOnlyList<KeyOperation> operations,
        Instant partitionedAt,
        string? text
    )
    {
        var writer = text is null ? null : FindWriteOfValue(operations, partitionedAt, text);
        if (text is not null && writer is null)
        {
            return "nobody wrote it";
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
            ? $"it was {lost}, and nobody removed it"
            : null;
    }

    /// <summary>
    /// The text that a key had for certain when the network broke, and that nobody tried to change since.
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
    /// Who wrote a text. Once the network is broken one side may say that a key exists, and the other one save it.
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
