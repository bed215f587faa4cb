using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Registers to an image, and back.</summary>
public sealed partial class RegisterTable
{
    void IStateFeature.CaptureSnapshot(ICollection<ISnapshotSection> sections)
    {
        var registers = _sequences.All.Select(static sequence => sequence.Register).OfType<Register>().ToList();
        if (registers.Count > 0)
        {
            sections.Add(new RegistersSnapshotSection(registers));
        }
    }

    bool? IStateFeature.TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        switch (kind)
        {
            case RecordKind.Register:
                return RegisterRow.Read(ref fields) is var register
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(register);
            case RecordKind.NumberFormat:
                return NumberFormatRow.Read(ref fields) is var format
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(format);
            case RecordKind.Period:
                return PeriodRow.Read(ref fields) is var period && !fields.HasFailed && TryLoadSnapshotRow(period);
            case RecordKind.IssuedNumber:
                fields.ReadBytes(fields.Remaining);
                return IssuedNumberRow.TryRead(record, out _) && TryLoadNumber(record);
            case RecordKind.VoidedNumber:
                return VoidedNumberRow.Read(ref fields) is var voidRow
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(voidRow);
            default:
                return null;
        }
    }

    bool IStateFeature.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        if (
            command is not IssueNumbersCommand { IdempotencyKey: { } key } issue
            || !_sequences.TryFindIdempotencyKey(issue.RegisterName, key, timeMs, out var sequence, out var record)
            || sequence.Register is not { } register
            || record.ReadFields().Request.IdCount != issue.Count
        )
        {
            return false;
        }

        result = CreateReplayedResult(register, record, issue.Count) with { IsReplayedByIdempotencyKey = false };
        return true;
    }

    private Register AddRegister(Sequence sequence, RegisterRow row)
    {
        sequence.Register = new Register(_contentHash, _quotas, row, sequence.Row.Start, sequence.Row.OwnerUserId);
        _contentHash.Add(row);
        _quotas.Charge(
            QuotaResource.Registers,
            sequence.Row.OwnerUserId,
            MemoryFootprint.ForRegister(row.RegisterName.Length)
        );
        return sequence.Register;
    }

    private bool TryLoadSnapshotRow(in RegisterRow row)
    {
        var isValid =
            _sequences.Find(row.RegisterName) is { Register: null } sequence
            && (
                _lastLoadedRegister is null
                || string.CompareOrdinal(_lastLoadedRegister.Row.RegisterName, row.RegisterName) < 0
            );
        _lastLoadedRegister = isValid ? AddRegister(_sequences.Find(row.RegisterName)!, row) : null;
        return isValid;
    }

    private bool TryLoadSnapshotRow(in NumberFormatRow row)
    {
        var isValid =
            _sequences.Find(row.RegisterName)?.Register is { } register
            && NumberFormat.Validate(row.FormatPattern, register.Row.PeriodRule) is null
            && (
                register.FormatRows.Count == 0 || register.FormatRows[^1].EffectiveFromPeriod < row.EffectiveFromPeriod
            );
        if (isValid)
        {
            _sequences.Find(row.RegisterName)!.Register!.SetFormat(row);
        }

        return isValid;
    }

    private bool TryLoadSnapshotRow(in PeriodRow row)
    {
        var register = _sequences.Find(row.RegisterName)?.Register;
        var isValid =
            register is { FormatRows.Count: > 0 }
            && register.Row.PeriodRule.GetPeriodStart(row.PeriodStart) == row.PeriodStart
            && register.FindPeriod(row.PeriodStart) is null;
        (_lastLoadedRegister, _lastLoadedPeriod) = isValid ? (register, register!.AddPeriod(row)) : default;
        return isValid;
    }

    /// <summary>Takes a number of the period loaded last.</summary>
    private bool TryLoadNumber(ReadOnlySpan<byte> record)
    {
        var isValid =
            _lastLoadedPeriod is { } period
            && period.IssuedNumbers.Count <= period.Row.LastId - period.Row.FirstRetainedId
            && RetainedNumberCount < _limits.MaxRegisterNumbers;
        if (isValid)
        {
            _lastLoadedRegister!.AddNumber(_lastLoadedPeriod!, record);
        }

        return isValid;
    }

    private bool TryLoadSnapshotRow(in VoidedNumberRow row)
    {
        var register = _sequences.Find(row.RegisterName)?.Register;
        var isValid =
            register?.FindPeriod(row.PeriodStart) is { } period
            && period.TryFindNumber(row.Id, out _)
            && period.FindVoidedNumberIndex(row.Id) < 0;
        if (isValid)
        {
            register!.AddVoidedNumber(register.FindPeriod(row.PeriodStart)!, row);
        }

        return isValid;
    }

    /// <summary>All registers at one position. Rows are copies, numbers are shared.</summary>
    private sealed class RegistersSnapshotSection : ISnapshotSection
    {
        private readonly RegisterRow[] _registers;
        private readonly NumberFormatRow[] _formats;
        private readonly (PeriodRow Row, ulong HashSeed, RecordLog.RecordLogSnapshot Numbers)[] _periods;
        private readonly VoidedNumberRow[] _voidedNumbers;

        public RegistersSnapshotSection(List<Register> registers)
        {
            registers.Sort(static (x, y) => string.CompareOrdinal(x.Row.RegisterName, y.Row.RegisterName));
            _registers = [.. registers.Select(static register => register.Row)];
            _formats = [.. registers.SelectMany(static register => register.FormatRows)];
            _periods =
            [
                .. registers
                    .SelectMany(static register => register.Periods)
                    .Select(static period => (period.Row, period.HashSeed, period.IssuedNumbers.CaptureSnapshot())),
            ];
            _voidedNumbers =
            [
                .. registers
                    .SelectMany(static register => register.Periods)
                    .SelectMany(static period => period.VoidedNumbers),
            ];
        }

        public RecordKind Kind => RecordKind.Register;

        public void WriteTo(StateSnapshotWriter writer)
        {
            Array.ForEach(_registers, register => writer.WriteRecord(register));
            Array.ForEach(_formats, format => writer.WriteRecord(format));
            foreach (var (row, seed, numbers) in _periods)
            {
                writer.WriteRecord(row);
                numbers.WriteTo(writer, seed);
            }

            Array.ForEach(_voidedNumbers, voidRow => writer.WriteRecord(voidRow));
        }
    }
}
