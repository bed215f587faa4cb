using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Registers to an image, and back.</summary>
public sealed partial class RegisterTable
{
    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        var registers = _sequences.All.Select(static sequence => sequence.Register).OfType<Register>().ToList();
        if (registers.Count > 0)
        {
            parts.Add(new Image(registers));
        }
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        switch (kind)
        {
            case RecordKind.Register:
                return RegisterRow.Read(ref fields) is var register && !fields.Failed && TryLoad(register);
            case RecordKind.Format:
                return FormatRow.Read(ref fields) is var format && !fields.Failed && TryLoad(format);
            case RecordKind.Period:
                return PeriodRow.Read(ref fields) is var period && !fields.Failed && TryLoad(period);
            case RecordKind.Number:
                fields.Raw(fields.Remaining);
                return NumberRow.TryRead(record, out _) && TryLoadNumber(record);
            case RecordKind.Void:
                return VoidRow.Read(ref fields) is var mark && !fields.Failed && TryLoad(mark);
            default:
                return null;
        }
    }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        if (
            command is not IssueCommand { Key: { } key } issue
            || !_sequences.TryFindKey(issue.Name, key, timeMs, out var sequence, out var record)
            || sequence.Register is not { } register
            || record.Read().Request.Count != issue.Count
        )
        {
            return false;
        }

        result = GivenBefore(register, record, issue.Count) with { KeyRepeated = false };
        return true;
    }

    private Register Add(Sequence sequence, RegisterRow row)
    {
        sequence.Register = new Register(_content, _quotas, row, sequence.Row.Start, sequence.Row.Owner);
        _content.Add(row);
        _quotas.Charge(Resource.Registers, sequence.Row.Owner, Footprint.Register(row.Name.Length));
        return sequence.Register;
    }

    private bool TryLoad(in RegisterRow row)
    {
        var fits =
            _sequences.Find(row.Name) is { Register: null } sequence
            && (_lastRegister is null || string.CompareOrdinal(_lastRegister.Row.Name, row.Name) < 0);
        _lastRegister = fits ? Add(_sequences.Find(row.Name)!, row) : null;
        return fits;
    }

    private bool TryLoad(in FormatRow row)
    {
        var fits =
            _sequences.Find(row.Name)?.Register is { } register
            && NumberFormat.Check(row.Format, register.Row.Rule) is null
            && (register.Formats.Count == 0 || register.Formats[^1].From < row.From);
        if (fits)
        {
            _sequences.Find(row.Name)!.Register!.SetFormat(row);
        }

        return fits;
    }

    private bool TryLoad(in PeriodRow row)
    {
        var register = _sequences.Find(row.Name)?.Register;
        var fits =
            register is { Formats.Count: > 0 }
            && register.Row.Rule.BeginOf(row.Begin) == row.Begin
            && register.Find(row.Begin) is null;
        (_lastRegister, _lastPeriod) = fits ? (register, register!.Add(row)) : default;
        return fits;
    }

    /// <summary>Takes a number of the period loaded last.</summary>
    private bool TryLoadNumber(ReadOnlySpan<byte> record)
    {
        var fits =
            _lastPeriod is { } period
            && period.Numbers.Count <= period.Row.Last - period.Row.KeptFrom
            && Count < _limits.MaxNumbers;
        if (fits)
        {
            _lastRegister!.Add(_lastPeriod!, record);
        }

        return fits;
    }

    private bool TryLoad(in VoidRow row)
    {
        var register = _sequences.Find(row.Name)?.Register;
        var fits =
            register?.Find(row.Begin) is { } period && period.TryFind(row.Id, out _) && period.PlaceOfVoid(row.Id) < 0;
        if (fits)
        {
            register!.Add(register.Find(row.Begin)!, row);
        }

        return fits;
    }

    /// <summary>All registers at one position. Rows are copies, numbers are shared.</summary>
    private sealed class Image : IImagePart
    {
        private readonly RegisterRow[] _registers;
        private readonly FormatRow[] _formats;
        private readonly (PeriodRow Row, ulong Seed, RecordLog.Range Numbers)[] _periods;
        private readonly VoidRow[] _voids;

        public Image(List<Register> registers)
        {
            registers.Sort(static (x, y) => string.CompareOrdinal(x.Row.Name, y.Row.Name));
            _registers = [.. registers.Select(static register => register.Row)];
            _formats = [.. registers.SelectMany(static register => register.Formats)];
            _periods =
            [
                .. registers
                    .SelectMany(static register => register.Periods)
                    .Select(static period => (period.Row, period.Seed, period.Numbers.Capture())),
            ];
            _voids =
            [
                .. registers.SelectMany(static register => register.Periods).SelectMany(static period => period.Voids),
            ];
        }

        public RecordKind Kind => RecordKind.Register;

        public void WriteTo(ImageWriter writer)
        {
            Array.ForEach(_registers, register => writer.Record(register));
            Array.ForEach(_formats, format => writer.Record(format));
            foreach (var (row, seed, numbers) in _periods)
            {
                writer.Record(row);
                numbers.WriteTo(writer, seed);
            }

            Array.ForEach(_voids, mark => writer.Record(mark));
        }
    }
}
