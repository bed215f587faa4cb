using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Attaches a register to its sequence.</summary>
internal sealed class RegisterNumbering(RegisterTable table, Register register) : INumbering
{
    public Register Register => register;

    public string FormatPattern => register.FormatRows[^1].FormatPattern;

    public long? LastId => register.LatestUsedOrNewestPeriod?.LastIssuedId;

    public bool HasIssuedNumbers => register.HasIssuedNumbers;

    public CommandResult PreviewAdvance(string afterNumber) => table.PreviewAdvance(register, afterNumber);

    public CommandResult Skip(IReadOnlyList<string> numbers, string reason, CommandContext context) =>
        table.AddRanges(register, numbers, RegisterEntryKind.Skipped, reason, context);

    public CommandResult AccountFor(IReadOnlyList<string> numbers, long backupTimeMs, CommandContext context)
    {
        var reason = $"In use, but missing from the backup of {TimestampFormat.Format(backupTimeMs)}.";
        return table.AddRanges(register, numbers, RegisterEntryKind.Restored, reason, context);
    }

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
