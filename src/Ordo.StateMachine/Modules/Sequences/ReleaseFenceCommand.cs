using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Lets sequences issue numbers again after a backup was restored. The backup may lack numbers that are already in use,
/// so the restore blocks every sequence. Such a block is called a fence. An operator sends this command to remove
/// fences. Repeating the command has no further effect.
/// </summary>
/// <remarks>
/// By setting only <see cref="SequenceName"/>, the operator confirms that no numbers were issued after the latest
/// backup. That is not enough to remove a fence in the state <see cref="RestoreFenceState.Inherited"/>. Setting
/// <see cref="SkipIdCount"/> does not remove such a fence either.
/// </remarks>
/// <param name="SequenceName">
/// The sequence to unblock, or an empty string for everything that the latest restore blocked.
/// </param>
/// <param name="LastUsedId">
/// The last ID that was used, or 0 if unspecified. The sequence continues above this ID. If the sequence is missing
/// from the backup, the command creates it. A register requires <see cref="LastUsedNumbers"/> instead.
/// </param>
/// <param name="SkipIdCount">
/// The number of IDs to skip before the sequence continues, or 0. Skipping does not unblock registers, or sequences
/// that are missing from the backup.
/// </param>
public sealed record ReleaseFenceCommand(string SequenceName, long LastUsedId = 0, long SkipIdCount = 0) : Command
{
    private const int MaxLastUsedNumberCount = 1000;

    /// <summary>
    /// The last document number that was used in each period, such as R-2026-00042. The command unblocks these periods.
    /// In the example, the period 2026 continues with R-2026-00043.
    /// </summary>
    public IReadOnlyList<string> LastUsedNumbers { get; init; } = [];

    /// <summary>
    /// Whether to unblock only names or periods that are missing from the backup. If <see cref="SequenceName"/> is
    /// empty, new sequence names are allowed. Otherwise, new periods and series of that register are allowed.
    /// Everything in the backup stays blocked.
    /// </summary>
    public bool AllowNewNamesOrPeriods { get; init; }

    /// <summary>
    /// Whether the operator confirms that the sequence has never issued a number, including before any restore.
    /// </summary>
    public bool IsSequenceNeverUsed { get; init; }

    public override string TargetName => SequenceName;

    internal static CommandDefinition<ReleaseFenceCommand> Definition { get; } = new(kind: 5, Permission.Admin, Read);

    public override string? Validate() =>
        (SequenceName.Length == 0 ? null : SequenceRules.ValidateName(SequenceName))
        ?? (
            AllowNewNamesOrPeriods && (LastUsedId != 0 || SkipIdCount != 0 || LastUsedNumbers.Count > 0)
                ? "The field 'allowNew' cannot be combined with 'above', 'aboveNumbers' or 'advance'. Send "
                    + "separate requests, and send 'allowNew' last."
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
                ? "The field 'neverUsed' applies to one sequence. Over HTTP, send it to /v1/sequences/NAME/release "
                    + "as the only field in the body."
                : null
        )
        ?? (
            LastUsedId < 0 || SkipIdCount < 0
                ? "The values of 'above' (the last used ID) and 'advance' (how many IDs to skip) must be 0 or more."
                : null
        )
        ?? (
            LastUsedId > 0 && (SkipIdCount > 0 || SequenceName.Length == 0)
                ? "The field 'above' gives the last used ID of one sequence. It cannot be combined with 'advance'. "
                    + "Over HTTP, send it to /v1/sequences/NAME/release."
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
                    number is not { Length: > 0 and <= NumberFormat.MaxNumberLength }
                )
            )
                ? "Cannot accept the document numbers. Over HTTP, send 'aboveNumbers' to "
                    + "/v1/sequences/NAME/release as the only field in the body. Specify at most "
                    + $"{MaxLastUsedNumberCount} numbers of 1 to {NumberFormat.MaxNumberLength} characters."
                : null
        );

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)LastUsedId);
        writer.WriteVarUInt64((ulong)SkipIdCount);
        writer.WriteBool(AllowNewNamesOrPeriods);
        writer.WriteBool(IsSequenceNeverUsed);
        writer.WriteVarUInt64((ulong)LastUsedNumbers.Count);
        foreach (var number in LastUsedNumbers)
        {
            writer.WriteString(number);
        }
    }

    private static ReleaseFenceCommand Read(string name, ref ByteReader reader)
    {
        var command = new ReleaseFenceCommand(name, (long)reader.ReadVarUInt64(), (long)reader.ReadVarUInt64())
        {
            AllowNewNamesOrPeriods = reader.ReadBool(),
            IsSequenceNeverUsed = reader.ReadBool(),
        };
        var numbers = new string[reader.ReadBoundedVarInt32(MaxLastUsedNumberCount)];
        for (var index = 0; index < numbers.Length; index++)
        {
            numbers[index] = reader.ReadString();
        }

        return numbers.Length == 0 ? command : command with { LastUsedNumbers = numbers };
    }
}
