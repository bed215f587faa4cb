using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What holds for a register as long as it lives.</summary>
/// <param name="IsChronological">Whether no number is dated before the one that came before it in its period.</param>
internal readonly record struct RegisterRow(string Name, PeriodRule Rule, bool IsChronological) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Register);
        writer.Text(Name);
        writer.Byte((byte)Rule.Kind);
        writer.Var((ulong)Rule.YearBegins);
        writer.Bool(IsChronological);
    }

    public static RegisterRow Read(ref ByteReader reader)
    {
        var row = new RegisterRow(
            reader.Text(),
            new PeriodRule((PeriodKind)reader.Byte(), reader.Count(int.MaxValue)),
            reader.Bool()
        );
        if (row.Rule.Check() is not null)
        {
            reader.Fail();
        }

        return row;
    }
}

/// <summary>How numbers are printed from one period on, until the next format's.</summary>
internal readonly record struct FormatRow(string Name, DateOnly From, string Format, ulong Owner) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Format);
        writer.Text(Name);
        writer.Var((ulong)From.DayNumber);
        writer.Text(Format);
        writer.Var(Owner);
    }

    public static FormatRow Read(ref ByteReader reader) =>
        new(reader.Text(), ReadDay(ref reader), reader.Text(), reader.Var());

    internal static DateOnly ReadDay(ref ByteReader reader) =>
        DateOnly.FromDayNumber(reader.Count(DateOnly.MaxValue.DayNumber));
}

/// <summary>One period: where its numbers stand.</summary>
/// <param name="Begin">Its first day.</param>
/// <param name="KeptFrom">Numbers below this one are archived.</param>
/// <param name="Last">The number given last; one below the start when none was.</param>
/// <param name="LastDate">What that one's document is dated.</param>
/// <param name="ClosedMs">The clock of the member that closed it, in unix milliseconds; 0 while it is open.</param>
internal readonly record struct PeriodRow(
    string Name,
    DateOnly Begin,
    long Start,
    long KeptFrom,
    long Last,
    DateOnly LastDate,
    long ClosedMs
) : IRecord
{
    /// <summary>The user whose quota the period counts against, or 0.</summary>
    public ulong Owner { get; init; }

    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Period);
        writer.Byte((byte)Name.Length);
        Encoding.ASCII.GetBytes(Name, writer.Take(Name.Length));
        writer.UInt32((uint)Begin.DayNumber);
        writer.UInt64((ulong)Start);
        writer.UInt64((ulong)KeptFrom);
        writer.UInt64((ulong)Last);
        writer.UInt32((uint)LastDate.DayNumber);
        writer.UInt64((ulong)ClosedMs);
        writer.Var(Owner);
    }

    public static PeriodRow Read(ref ByteReader reader)
    {
        var name = Encoding.ASCII.GetString(reader.Raw(reader.Byte()));
        var begin = ReadDay(ref reader);
        var (start, keptFrom, last) = ((long)reader.UInt64(), (long)reader.UInt64(), (long)reader.UInt64());
        var row = new PeriodRow(name, begin, start, keptFrom, last, ReadDay(ref reader), (long)reader.UInt64())
        {
            Owner = reader.Var(),
        };
        if (
            start < 0
            || last < start - 1
            || keptFrom < start
            || keptFrom - 1 > last
            || row.ClosedMs is < 0 or > CommandCodec.MaxTimeMs
        )
        {
            reader.Fail();
        }

        return row;
    }

    private static DateOnly ReadDay(ref ByteReader reader)
    {
        var day = reader.UInt32();
        if (day > DateOnly.MaxValue.DayNumber)
        {
            reader.Fail();
            return default;
        }

        return DateOnly.FromDayNumber((int)day);
    }
}

/// <summary>A number that never became a document.</summary>
/// <param name="Position">
/// When it was voided in the order: an archive that was written before must not remove it.
/// </param>
internal readonly record struct VoidRow(
    string Name,
    DateOnly Begin,
    long Id,
    ulong Position,
    long TimeMs,
    string Reason,
    ulong Owner
) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Void);
        writer.Text(Name);
        writer.Var((ulong)Begin.DayNumber);
        writer.Var((ulong)Id);
        writer.Var(Position);
        writer.Var((ulong)TimeMs);
        writer.Text(Reason);
        writer.Var(Owner);
    }

    public static VoidRow Read(ref ByteReader reader) =>
        new(
            reader.Text(),
            FormatRow.ReadDay(ref reader),
            (long)reader.Var(),
            reader.Var(),
            (long)reader.Var(),
            reader.Text(),
            reader.Var()
        );
}

/// <summary>What a number was given for, kept as the very bytes that are hashed and stand in the image.</summary>
internal readonly ref struct NumberRow
{
    /// <summary>Where in the order it was given.</summary>
    public ulong Position { get; private init; }

    /// <summary>What its document is dated.</summary>
    public DateOnly Date { get; private init; }

    /// <summary>
    /// The clock of the member that took the request, in unix milliseconds: for people. 0 when it is forgotten.
    /// </summary>
    public long TimeMs { get; private init; }

    /// <summary>
    /// Whether it was given between a backup and its restore: the date only says how it is printed then.
    /// </summary>
    public bool IsForgotten => TimeMs == 0;

    /// <summary>The user whose quota the number counts against, or 0.</summary>
    public ulong Owner { get; private init; }

    /// <summary>Empty when there was none.</summary>
    public ReadOnlySpan<byte> Key { get; private init; }

    public static void Write(
        ByteWriter writer,
        ulong position,
        DateOnly date,
        long timeMs,
        ulong owner,
        ReadOnlySpan<byte> key
    )
    {
        writer.Clear();
        writer.Byte((byte)RecordKind.Number);
        writer.Var(position);
        writer.Var((ulong)date.DayNumber);
        writer.Var((ulong)timeMs);
        writer.Var(owner);
        writer.Raw(key);
    }

    public static NumberRow Read(ReadOnlySpan<byte> record)
    {
        TryRead(record, out var row);
        return row;
    }

    public static bool TryRead(ReadOnlySpan<byte> record, out NumberRow row)
    {
        var reader = new ByteReader(record[1..]);
        row = new NumberRow
        {
            Position = reader.Var(),
            Date = FormatRow.ReadDay(ref reader),
            TimeMs = (long)reader.Var(),
            Owner = reader.Var(),
            Key = reader.Raw(reader.Remaining),
        };
        return !reader.Failed
            && row.TimeMs is >= 0 and <= CommandCodec.MaxTimeMs
            && (row.Key.IsEmpty || RequestKey.IsValid(row.Key));
    }
}
