using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Registers to an image, and back.</summary>
public sealed partial class RegisterTable
{
    void IStateFeature.Capture(ICollection<ISnapshotSection> sections)
    {
        var registers = _sequences.All.Select(static sequence => sequence.Register).OfType<Register>().ToList();
        if (registers.Count > 0)
        {
            sections.Add(new SnapshotSection(registers));
        }
    }

    bool? IStateFeature.TryLoad(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        switch (kind)
        {
            case RecordKind.Register:
                return RegisterRow.Read(ref fields) is var register && !fields.HasFailed && TryLoad(register);
            case RecordKind.NumberFormat:
                return FormatRow.Read(ref fields) is var format && !fields.HasFailed && TryLoad(format);
            case RecordKind.Period:
                return PeriodRow.Read(ref fields) is var period && !fields.HasFailed && TryLoad(period);
            case RecordKind.IssuedNumber:
                fields.ReadBytes(fields.Remaining);
                return IssuedNumberRow.TryRead(record, out _) && TryLoadNumber(record);
            case RecordKind.VoidedNumber:
                return VoidedNumberRow.Read(ref fields) is var voidRow && !fields.HasFailed && TryLoad(voidRow);
            default:
                return null;
        }
    }

    bool IStateFeature.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        if (
            command is not IssueNumbersCommand { IdempotencyKey: { } key } issue
            || !_sequences.TryFindKey(issue.Name, key, timeMs, out var sequence, out var record)
            || sequence.Register is not { } register
            || record.Read().Request.Count != issue.Count
        )
        {
            return false;
        }

        result = CreateReplayedResult(register, record, issue.Count) with { IsReplayedByKey = false };
        return true;
    }

    private Register AddRegister(Sequence sequence, RegisterRow row)
    {
        sequence.Register = new Register(_contentHash, _quotas, row, sequence.Row.Start, sequence.Row.OwnerId);
        _contentHash.Add(row);
        _quotas.Charge(QuotaResource.Registers, sequence.Row.OwnerId, MemoryFootprint.ForRegister(row.Name.Length));
        return sequence.Register;
    }

    private bool TryLoad(in RegisterRow row)
    {
        var isValid =
            _sequences.Find(row.Name) is { Register: null } sequence
            && (_lastLoadedRegister is null || string.CompareOrdinal(_lastLoadedRegister.Row.Name, row.Name) < 0);
        _lastLoadedRegister = isValid ? AddRegister(_sequences.Find(row.Name)!, row) : null;
        return isValid;
    }

    private bool TryLoad(in FormatRow row)
    {
        var isValid =
            _sequences.Find(row.Name)?.Register is { } register
            && NumberFormat.Validate(row.Format, register.Row.Rule) is null
            && (register.Formats.Count == 0 || register.Formats[^1].FromPeriod < row.FromPeriod);
        if (isValid)
        {
            _sequences.Find(row.Name)!.Register!.SetFormat(row);
        }

        return isValid;
    }

    private bool TryLoad(in PeriodRow row)
    {
        var register = _sequences.Find(row.Name)?.Register;
        var isValid =
            register is { Formats.Count: > 0 }
            && register.Row.Rule.GetPeriodStart(row.PeriodStart) == row.PeriodStart
            && register.FindPeriod(row.PeriodStart) is null;
        (_lastLoadedRegister, _lastLoadedPeriod) = isValid ? (register, register!.AddPeriod(row)) : default;
        return isValid;
    }

    /// <summary>Takes a number of the period loaded last.</summary>
    private bool TryLoadNumber(ReadOnlySpan<byte> record)
    {
        var isValid =
            _lastLoadedPeriod is { } period
            && period.Numbers.Count <= period.Row.LastId - period.Row.FirstRetainedId
            && NumberCount < _limits.MaxRegisterNumbers;
        if (isValid)
        {
            _lastLoadedRegister!.AddNumber(_lastLoadedPeriod!, record);
        }

        return isValid;
    }

    private bool TryLoad(in VoidedNumberRow row)
    {
        var register = _sequences.Find(row.Name)?.Register;
        var isValid =
            register?.FindPeriod(row.PeriodStart) is { } period
            && period.TryFindNumber(row.Id, out _)
            && period.FindVoidedIndex(row.Id) < 0;
        if (isValid)
        {
            register!.AddVoidedNumber(register.FindPeriod(row.PeriodStart)!, row);
        }

        return isValid;
    }

    /// <summary>All registers at one position. Rows are copies, numbers are shared.</summary>
    private sealed class SnapshotSection : ISnapshotSection
    {
        private readonly RegisterRow[] _registers;
        private readonly FormatRow[] _formats;
        private readonly (PeriodRow Row, ulong HashSeed, RecordLog.CapturedRange Numbers)[] _periods;
        private readonly VoidedNumberRow[] _voidedNumbers;

        public SnapshotSection(List<Register> registers)
        {
            registers.Sort(static (x, y) => string.CompareOrdinal(x.Row.Name, y.Row.Name));
            _registers = [.. registers.Select(static register => register.Row)];
            _formats = [.. registers.SelectMany(static register => register.Formats)];
            _periods =
            [
                .. registers
                    .SelectMany(static register => register.Periods)
                    .Select(static period => (period.Row, period.HashSeed, period.Numbers.Capture())),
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
