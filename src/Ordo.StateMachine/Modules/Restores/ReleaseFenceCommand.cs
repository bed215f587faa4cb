using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Lifts fences in a restored cluster. Repeating a release has no further effect.</summary>
/// <remarks>
/// A release that has only a name states that nothing was issued after the latest backup. Neither that statement nor
/// <see cref="SkipIdCount"/> lifts a fence that is <see cref="RestoreFenceState.Inherited"/>.
/// </remarks>
/// <param name="SequenceName">The sequence, or an empty string for everything that the latest restore fenced.</param>
/// <param name="LastUsedId">
/// The last ID in use, or 0. The sequence continues above it, and is created if the backup does not know it.
/// </param>
/// <param name="SkipIdCount">
/// The number of IDs to skip, or 0. It does not release registers, or sequences that the backup does not know.
/// </param>
public sealed record ReleaseFenceCommand(string SequenceName, long LastUsedId = 0, long SkipIdCount = 0) : Command
{
    private const int MaxLastUsedNumberCount = 1000;

    /// <summary>
    /// The last number in use, as it is printed, of each period of a register that is to be released.
    /// </summary>
    public IReadOnlyList<string> LastUsedNumbers { get; init; } = [];

    /// <summary>
    /// Releases only what the backup does not know: new sequence names if <see cref="SequenceName"/> is empty, and otherwise
    /// new periods of that register. Everything that the backup knows stays fenced.
    /// </summary>
    public bool AllowNewNamesOrPeriods { get; init; }

    /// <summary>
    /// States that the sequence has never issued a number, in this cluster or in any that it was restored from.
    /// </summary>
    public bool IsSequenceNeverUsed { get; init; }

    internal override CommandKind Kind =>
        LastUsedNumbers.Count == 0 ? CommandKind.ReleaseFence : CommandKind.ReleaseRegisterFence;

    public override string? Validate() =>
        (SequenceName.Length == 0 ? null : ResourceNameRules.Validate(SequenceName))
        ?? (
            AllowNewNamesOrPeriods && (LastUsedId != 0 || SkipIdCount != 0 || LastUsedNumbers.Count > 0)
                ? "allowNew cannot be combined with above or advance. Send separate requests."
                : null
        )
        ?? (
            IsSequenceNeverUsed
            && (
                SequenceName.Length == 0
                || AllowNewNamesOrPeriods
                || LastUsedId != 0
                || SkipIdCount != 0
                || LastUsedNumbers.Count > 0
            )
                ? "neverUsed applies to one sequence, and cannot be combined with other fields."
                : null
        )
        ?? (LastUsedId < 0 || SkipIdCount < 0 ? "An id, and a number of ids to leave out, is 0 or more." : null)
        ?? (
            LastUsedId > 0 && (SkipIdCount > 0 || SequenceName.Length == 0)
                ? "An id is for one sequence, and without a number of ids to leave out."
                : null
        )
        ?? (
            LastUsedNumbers.Count > 0
            && (
                LastUsedId > 0
                || SkipIdCount > 0
                || SequenceName.Length == 0
                || LastUsedNumbers.Count > MaxLastUsedNumberCount
                || LastUsedNumbers.Any(static number =>
                    number is not { Length: > 0 and <= 2 * NumberFormat.MaxPatternLength }
                )
            )
                ? $"Printed numbers are for one sequence, at most {MaxLastUsedNumberCount} of them, and without anything else."
                : null
        );

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(SequenceName);
        if (LastUsedNumbers.Count == 0)
        {
            writer.WriteVarUInt64((ulong)LastUsedId);
            writer.WriteVarUInt64((ulong)SkipIdCount);
            writer.WriteBool(AllowNewNamesOrPeriods);
            writer.WriteBool(IsSequenceNeverUsed);
            return;
        }

        writer.WriteVarUInt64((ulong)LastUsedNumbers.Count);
        foreach (var number in LastUsedNumbers)
        {
            writer.WriteString(number);
        }
    }

    /// <summary>Reads the command with printed numbers.</summary>
    internal static ReleaseFenceCommand ReadWithLastUsedNumbers(scoped ref ByteReader reader)
    {
        var (name, numbers) = (reader.ReadString(), new List<string>());
        for (
            var remaining = reader.ReadBoundedVarInt32(MaxLastUsedNumberCount);
            remaining > 0 && !reader.HasFailed;
            remaining--
        )
        {
            numbers.Add(reader.ReadString());
        }

        var command = new ReleaseFenceCommand(name) { LastUsedNumbers = numbers };
        if (numbers.Count == 0 || reader.HasFailed || command.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return command;
    }
}
