using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

// This file writes registers to snapshots and loads them again.
internal sealed partial class RegisterTable
{
    private Register? _lastLoadedRegister;
    private Period? _lastLoadedPeriod;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) =>
        parts.Add(
            new SnapshotPart([
                .. AllRegisters.Select(static register => (register.Row.RegisterName, register.CaptureSnapshot())),
            ])
        );

    /// <summary>
    /// Checks the order of snapshot records. Record kinds must ascend, except where the next register or period
    /// begins. A range counts as an issued number.
    /// </summary>
    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind >= previousKind
        || ((RegisterRecordKind)previousKind, (RegisterRecordKind)kind)
            is
                (_, RegisterRecordKind.Register or RegisterRecordKind.RegisterPeriod)
                or
                (RegisterRecordKind.NumberRange, RegisterRecordKind.IssuedNumber);

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind == (byte)RegisterRecordKind.Register)
        {
            return RegisterRow.Read(ref fields) is var row && !fields.HasFailed && TryLoadRegister(row);
        }

        return _lastLoadedRegister is { } register
            && (RegisterRecordKind)kind switch
            {
                RegisterRecordKind.NumberFormat => TryLoadFormat(register, ref fields),
                RegisterRecordKind.Series => TryLoadSeries(register, ref fields),
                RegisterRecordKind.PendingPurge => TryLoadPendingPurge(register, ref fields, context),
                RegisterRecordKind.RegisterPeriod => TryLoadPeriod(register, ref fields),
                RegisterRecordKind.IssuedNumber or RegisterRecordKind.NumberRange => TryLoadEntry(
                    register,
                    record,
                    ref fields
                ),
                RegisterRecordKind.VoidedNumber => TryLoadVoid(ref fields),
                _ => false,
            };
    }

    public override bool AreLoadedRecordsConsistent() =>
        AllRegisters.All(IsConsistent) && _sequences.All.All(HasValidArchivedKeys);

    public override void FinishLoading()
    {
        (_lastLoadedRegister, _lastLoadedPeriod) = (null, null);
        foreach (var register in AllRegisters)
        {
            register.FinishLoading();
        }
    }

    private static bool IsConsistent(Register register) =>
        register.FormatRows.Count > 0
        && register.FormatRows.All(row => register.GetFormat(row.EffectiveFromDate).HasSeries == register.HasSeries)
        && register.Periods.Active.All(HasAllEntries);

    private static bool HasValidArchivedKeys(Sequence sequence) =>
        sequence is not { NumberRegister: not null, IdempotencyKeys: { } keys }
        || keys.Queues.SelectMany(static queue => queue.All)
            .All(static key => new ArchivedFingerprint(key.Fingerprint).IsValid);

    private static bool HasAllEntries(Period period) => period.NextStoredId == period.Row.LastIssuedId + 1;

    private bool TryLoadRegister(in RegisterRow row)
    {
        if (
            _sequences.Find(row.RegisterName) is not { } sequence
            || string.CompareOrdinal(_lastLoadedRegister?.Row.RegisterName, row.RegisterName) >= 0
        )
        {
            return false;
        }

        (_lastLoadedRegister, _lastLoadedPeriod) = (AddRegister(sequence, row), null);
        _lastLoadedRegister.BeginLoading();
        return true;
    }

    private static bool TryLoadFormat(Register register, ref ByteReader fields)
    {
        var row = NumberFormatRow.Read(ref fields);
        var isValid =
            !fields.HasFailed
            && NumberFormat.Validate(row.FormatPattern, register.Row.PeriodRule) is null
            && (register.FormatRows.Count == 0 || register.FormatRows[^1].EffectiveFromDate < row.EffectiveFromDate);
        if (isValid)
        {
            register.SetFormatFromPeriod(row);
        }

        return isValid;
    }

    private static bool TryLoadSeries(Register register, ref ByteReader fields)
    {
        var (index, name, owner) = (fields.ReadVarUInt64(), SeriesRules.Read(ref fields), fields.ReadVarUInt64());
        var isValid =
            !fields.HasFailed
            && register is { FormatRows.Count: > 0, HasSeries: true }
            && index == (ulong)register.Series.Count + 1
            && !register.Series.Contains(name)
            && register.Series.Check(name) is null;
        if (isValid)
        {
            register.Series.Add(name, owner);
        }

        return isValid;
    }

    private bool TryLoadPendingPurge(Register register, ref ByteReader fields, CommandContext context)
    {
        var row = new PendingPurgeRow(NumberFormatRow.ReadDate(ref fields), fields.ReadVarUInt64());
        var isValid =
            !fields.HasFailed
            && row.LogPosition <= context.LogPosition
            && register.Row.PeriodRule.IsPeriodStartDate(row.PeriodStartDate)
            && !register.HasPendingPurge(row.PeriodStartDate);
        if (isValid)
        {
            register.SetPendingPurge(row);
            _registersToPurge.Add(register.Row.RegisterName);
        }

        return isValid;
    }

    private bool TryLoadPeriod(Register register, ref ByteReader fields)
    {
        var row = PeriodRow.Read(ref fields);
        var rule = register.Row.PeriodRule;
        var isValid =
            !fields.HasFailed
            && register.FormatRows.Count > 0
            && rule.IsPeriodStartDate(row.PeriodStartDate)
            && (row.LastDocumentDate == default || rule.IsInPeriod(row.LastDocumentDate, row.PeriodStartDate))
            && register.Series.Contains(row.Series)
            && !(register.HasSeries && row is { Series: "", HasIssuedNumbers: true })
            && register.Periods.Find(row.Key) is null;
        _lastLoadedPeriod = isValid ? register.LoadPeriod(row) : null;
        return isValid;
    }

    private bool TryLoadEntry(Register register, ReadOnlySpan<byte> record, ref ByteReader fields)
    {
        fields.ReadBytes(fields.RemainingBytes);
        if (
            _lastLoadedPeriod is not { } period
            || !IssuedNumberRow.TryRead(record, out var entry)
            || Math.Max(entry.Count, entry.RequestedCount) > period.Row.LastIssuedId + 1 - period.NextStoredId
            || !register.Row.PeriodRule.IsInPeriod(entry.DocumentDate, period.Row.PeriodStartDate)
        )
        {
            return false;
        }

        register.AddEntry(period, record, entry);
        return RetainedNumberCount <= _limits.MaxRetainedRegisterNumbers;
    }

    private bool TryLoadVoid(ref ByteReader fields)
    {
        var row = VoidedNumberRow.Read(ref fields);
        if (
            fields.HasFailed
            || _lastLoadedPeriod is not { } period
            || row.VoidedAtMs is < 0 or > CommandCodec.MaxUnixTimeMs
            || row.NumberId < period.Row.FirstStoredId
            || row.NumberId > period.Row.LastIssuedId
            || period.FindVoid(row.NumberId) is not null
        )
        {
            return false;
        }

        period.AddVoid(row);
        return true;
    }

    private sealed class SnapshotPart((string Name, ISnapshotPart Part)[] registers) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            Array.Sort(registers, static (x, y) => string.CompareOrdinal(x.Name, y.Name));
            Array.ForEach(registers, register => register.Part.WriteTo(writer));
        }
    }
}
