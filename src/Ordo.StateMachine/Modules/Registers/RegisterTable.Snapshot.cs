using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

// This file writes registers to snapshots and loads them again.
internal sealed partial class RegisterTable
{
    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        var registers = _sequences.All.Select(static sequence => sequence.NumberRegister).OfType<Register>().ToList();
        if (registers.Count > 0)
        {
            parts.Add(new RegistersSnapshotPart(registers));
        }
    }

    /// <summary>
    /// Checks the order of snapshot records. Record kinds must ascend, except that the next period may follow the
    /// issued numbers of the previous period. A range counts as an issued number.
    /// </summary>
    public override bool CanRecordFollow(byte previousKind, byte kind)
    {
        var (previous, next) = (GetRank((RegisterRecordKind)previousKind), GetRank((RegisterRecordKind)kind));
        return next >= previous
            || (previous, next) is (RegisterRecordKind.IssuedNumber, RegisterRecordKind.RegisterPeriod);

        static RegisterRecordKind GetRank(RegisterRecordKind kind) =>
            kind == RegisterRecordKind.NumberRange ? RegisterRecordKind.IssuedNumber : kind;
    }

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        switch ((RegisterRecordKind)kind)
        {
            case RegisterRecordKind.Register:
                return RegisterRow.Read(ref fields) is var register
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(register);
            case RegisterRecordKind.NumberFormat:
                return NumberFormatRow.Read(ref fields) is var format
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(format);
            case RegisterRecordKind.RegisterPeriod:
                return PeriodRow.Read(ref fields) is var period && !fields.HasFailed && TryLoadSnapshotRow(period);
            case RegisterRecordKind.IssuedNumber or RegisterRecordKind.NumberRange:
                fields.ReadBytes(fields.RemainingBytes);
                return IssuedNumberRow.TryRead(record, out var number) && TryLoadIssuedNumber(record, number);
            case RegisterRecordKind.VoidedNumber:
                return VoidedNumberRow.Read(ref fields) is var voidRow
                    && !fields.HasFailed
                    && TryLoadSnapshotRow(voidRow);
            default:
                return false;
        }
    }

    public override bool AreLoadedRecordsConsistent() =>
        _sequences.All.Select(static sequence => sequence.NumberRegister).OfType<Register>().All(IsConsistent);

    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not IssueNumbersCommand { IdempotencyKey: { } key } issue
            || !_sequences.TryFindIdempotencyRecord(
                issue.RegisterName,
                key,
                clusterTimeMs,
                out var sequence,
                out var record
            )
            || sequence.NumberRegister is not { } register
            || !IsSameRequest(register, record, issue.Count, issue.Series)
        )
        {
            return null;
        }

        return CreateReplayedResult(register, record) with
        {
            Replay = ReplaySource.None,
        };
    }

    private static bool IsConsistent(Register register) =>
        register.FormatRows.Count > 0
        && register.FormatRows.All(row => register.GetFormat(row.EffectiveFromDate).HasSeries == register.HasSeries)
        && register.Periods.All(period => HasAllRetainedNumbers(period) && AgreesAboutSeries(register, period.Row));

    private static bool HasAllRetainedNumbers(Period period) => period.NextStoredId == period.Row.LastIssuedId + 1;

    /// <summary>In a register with series, a period without a series holds settings and issues no numbers.</summary>
    private static bool AgreesAboutSeries(Register register, PeriodRow period) =>
        register.HasSeries
            ? period.Series.Length > 0 || period.LastIssuedId < period.StartId
            : period.Series.Length == 0;

    private Register AddRegister(Sequence sequence, RegisterRow row)
    {
        sequence.NumberRegister = new Register(
            _contentHash,
            _quotas,
            row,
            sequence.Row.StartId,
            sequence.Row.OwnerUserId
        );
        _contentHash.Add(row);
        _quotas.AddUsage(
            QuotaResource.Registers,
            sequence.Row.OwnerUserId,
            RegisterFootprint.ForRegister(row.RegisterName.Length)
        );
        return sequence.NumberRegister;
    }

    private bool TryLoadSnapshotRow(in RegisterRow row)
    {
        var isValid =
            _sequences.Find(row.RegisterName) is { NumberRegister: null } sequence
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
            _sequences.Find(row.RegisterName)?.NumberRegister is { } register
            && NumberFormat.Validate(row.FormatPattern, register.Row.PeriodRule) is null
            && (register.FormatRows.Count == 0 || register.FormatRows[^1].EffectiveFromDate < row.EffectiveFromDate);
        if (isValid)
        {
            _sequences.Find(row.RegisterName)!.NumberRegister!.SetFormatFromPeriod(row);
        }

        return isValid;
    }

    private bool TryLoadSnapshotRow(in PeriodRow row)
    {
        var register = _sequences.Find(row.RegisterName)?.NumberRegister;
        var isValid =
            register is { FormatRows.Count: > 0 }
            && register.Row.PeriodRule.IsPeriodStartDate(row.PeriodStartDate)
            && (
                row.LastDocumentDate == default
                || register.Row.PeriodRule.IsInPeriod(row.LastDocumentDate, row.PeriodStartDate)
            )
            && register.FindPeriod(row.Key) is null
            && register.Series.IsConsistentWith(row);
        (_lastLoadedRegister, _lastLoadedPeriod) = isValid ? (register, register!.AddPeriod(row)) : default;
        return isValid;
    }

    /// <summary>Loads an issued number or a range, and adds it to the most recently loaded period.</summary>
    private bool TryLoadIssuedNumber(ReadOnlySpan<byte> record, in IssuedNumberRow number)
    {
        if (
            _lastLoadedPeriod is not { } period
            || number.Count > period.Row.LastIssuedId + 1 - period.NextStoredId
            || !_lastLoadedRegister!.Row.PeriodRule.IsInPeriod(number.DocumentDate, period.Row.PeriodStartDate)
        )
        {
            return false;
        }

        if (number.IsRange)
        {
            _lastLoadedRegister.AddRangeRecord(period, record, number.Count);
        }
        else
        {
            _lastLoadedRegister.AddIssuedNumberRecord(period, record);
        }

        return RetainedNumberCount <= _limits.MaxRetainedRegisterNumbers;
    }

    private bool TryLoadSnapshotRow(in VoidedNumberRow row)
    {
        var key = new PeriodKey(row.PeriodStartDate, row.Series);
        var register = _sequences.Find(row.RegisterName)?.NumberRegister;
        var isValid =
            register?.FindPeriod(key) is { } period
            && row.VoidedAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
            && HasAllRetainedNumbers(period)
            && period.TryFindRetainedNumber(row.NumberId, out _)
            && period.FindVoidedNumberIndex(row.NumberId) < 0;
        if (isValid)
        {
            register!.AddVoidedNumber(register.FindPeriod(key)!, row);
        }

        return isValid;
    }

    /// <summary>
    /// The registers that were captured for a snapshot. Issued numbers are immutable, so the snapshot shares them with
    /// the live state. The other records are copies.
    /// </summary>
    private sealed class RegistersSnapshotPart : ISnapshotPart
    {
        private readonly RegisterRow[] _registers;
        private readonly NumberFormatRow[] _formats;
        private readonly (PeriodRow Row, ulong HashSeed, RecordLog.RecordLogSnapshot Numbers)[] _periods;
        private readonly VoidedNumberRow[] _voidedNumbers;

        public RegistersSnapshotPart(List<Register> registers)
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
