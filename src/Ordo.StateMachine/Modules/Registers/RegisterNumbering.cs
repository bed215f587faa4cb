using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Attaches a register to its sequence.</summary>
internal sealed class RegisterNumbering(RegisterTable table, Register register) : INumbering
{
    public Register Register => register;

    public string FormatPattern => register.FormatRows[^1].FormatPattern;

    public long? LastId => register.LastId;

    public string? LastNumber => register.LastNumber;

    public bool HasIssuedNumbers => register.HasIssuedNumbers;

    public IReadOnlyList<string> FindClosedPeriodsToRaise(IReadOnlyList<string> numbers) =>
        table.FindClosedPeriodsToRaise(register.Row.RegisterName, numbers);

    public CommandResult PreviewAdvance(string afterNumber) => table.PreviewAdvance(register, afterNumber);

    public CommandResult Advance(string afterNumber, string reason, CommandContext context) =>
        table.AddRanges(register, [afterNumber], RegisterEntryKind.Skipped, reason, isAdvance: true, context);

    public CommandResult RecordUsedNumbers(IReadOnlyList<string> numbers, long? backupTimeMs, CommandContext context)
    {
        // Without a suspension, nothing shows that a restore has lost the numbers.
        var (kind, reason) = backupTimeMs is { } timeMs
            ? (RegisterEntryKind.Restored, $"Lost in a restore to {TimestampFormat.Format(timeMs)}.")
            : (RegisterEntryKind.Skipped, "This number or a higher one was reported as already in use.");
        return table.AddRanges(register, numbers, kind, reason, isAdvance: false, context);
    }

    public void PreviewUsedNumbers(
        IReadOnlyList<string> numbers,
        IEnumerable<string> earlierSeries,
        ResumePreview preview
    ) => table.PreviewUsedNumbers(register, numbers, earlierSeries, preview);

    public bool TryGetIdempotencyKeyInfo(string key, out IdempotencyKeyInfo info) =>
        RegisterTable.TryGetIdempotencyKeyInfo(register, key, out info);

    public bool TryDelete(bool isPurge) => register.TryDelete(isPurge);
}

internal static class SequenceRegisterExtensions
{
    extension(Sequence sequence)
    {
        /// <summary>The register of a sequence with a format. Null for a sequence of plain IDs.</summary>
        public Register? NumberRegister => (sequence.Numbering as RegisterNumbering)?.Register;
    }
}
