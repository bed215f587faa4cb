using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

// This file writes registers to snapshots and loads them again.
internal sealed partial class RegisterTable
{
    private Register? _lastLoadedRegister;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) =>
        parts.Add(
            new SnapshotPart([
                .. AllRegisters.Select(static register => (register.Row.RegisterName, register.CaptureSnapshot())),
            ])
        );

    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind >= previousKind || kind == (byte)RegisterRecordKind.Register;

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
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
                RegisterRecordKind.RegisterPeriod => TryLoadPeriod(register, ref fields),
                _ => false,
            };
    }

    public override bool AreLoadedRecordsConsistent() => AllRegisters.All(IsConsistent);

    public override void FinishLoading() => _lastLoadedRegister = null;

    private static bool IsConsistent(Register register) =>
        register.FormatRows.Count > 0
        && register.FormatRows.All(row => register.GetFormat(row.EffectiveFromDate).HasSeries == register.HasSeries);

    private bool TryLoadRegister(in RegisterRow row)
    {
        if (
            _sequences.Find(row.RegisterName) is not { } sequence
            || string.CompareOrdinal(_lastLoadedRegister?.Row.RegisterName, row.RegisterName) >= 0
        )
        {
            return false;
        }

        _lastLoadedRegister = AddRegister(sequence, row, services.Tracker);
        return true;
    }

    private static bool TryLoadFormat(Register register, ref ByteReader fields)
    {
        var row = NumberFormatRow.Read(ref fields);
        var isValid =
            !fields.HasFailed
            && NumberFormat.IsValidWhenStored(row.FormatPattern, register.Row.PeriodRule)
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
            && register.Series.Check(name, SeriesRules.MaxSeriesPerRegister) is null;
        if (isValid)
        {
            register.Series.Add(name, owner);
        }

        return isValid;
    }

    private static bool TryLoadPeriod(Register register, ref ByteReader fields)
    {
        var row = PeriodRow.Read(ref fields);
        var rule = register.Row.PeriodRule;
        var isValid =
            !fields.HasFailed
            && register.FormatRows.Count > 0
            && rule.IsPeriodStartDate(row.PeriodStartDate)
            && !register.IsDropped(row.PeriodStartDate)
            && (row.LastDocumentDate == default || rule.IsInPeriod(row.LastDocumentDate, row.PeriodStartDate))
            && (!row.HasIssuedNumbers || rule.IsInPeriod(row.FirstNumberDate, row.PeriodStartDate))
            && (!row.HasIssuedNumbers || rule.IsInPeriod(row.LastNumberDate, row.PeriodStartDate))
            && register.Series.Contains(row.Series)
            && !(register.HasSeries && row is { Series: "", HasIssuedNumbers: true })
            && register.Periods.Find(row.Key) is null;
        if (isValid)
        {
            register.SetPeriod(row);
        }

        return isValid;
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
