using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Attaches a register to its sequence.</summary>
internal sealed class RegisterNumbering(RegisterTable table, Register register) : INumbering
{
    public Register Register => register;

    public string FormatPattern => register.FormatRows[^1].FormatPattern;

    public long? LastId => register.LatestUsedOrNewestPeriod?.LastIssuedId;

    public bool HasIssuedNumbers => register.HasIssuedNumbers;

    public CommandResult Advance(string afterNumber, CommandContext context) =>
        table.Advance(register, afterNumber, context);

    public CommandResult RecordUsedNumbers(IReadOnlyList<string> numbers, CommandContext context) =>
        table.RecordUsedNumbers(register, numbers, context);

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
