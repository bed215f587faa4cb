using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Formats the numbers of one document date as a prefix, a zero-padded ID and a suffix.</summary>
public sealed record NumberTemplate(DateOnly DocumentDate, string Prefix, int MinIdDigits, string Suffix)
{
    private const string ZeroPadding = "000000000000000000";

    /// <summary>The document date in ISO 8601 format, such as 2026-12-31.</summary>
    public string DocumentDateText { get; } = DocumentDate.ToString("O", CultureInfo.InvariantCulture);

    public string Format(long id)
    {
        Span<char> number = stackalloc char[ZeroPadding.Length + 1];
        id.TryFormat(number, out var length, provider: CultureInfo.InvariantCulture);
        return string.Concat(
            Prefix,
            ZeroPadding.AsSpan(0, Math.Max(0, MinIdDigits - length)),
            number[..length],
            Suffix
        );
    }

    /// <summary>Formats a range of numbers, one per line. A format cannot contain a line break.</summary>
    public string FormatRangeAsLines(long first, long last) =>
        first == last ? Format(first) : string.Join('\n', FormatRange(first, last));

    public IEnumerable<string> FormatRange(long first, long last)
    {
        for (var id = first; id <= last; id++)
        {
            yield return Format(id);
        }
    }

    internal static void WriteOptional(ByteWriter writer, NumberTemplate? template)
    {
        writer.WriteBool(template is not null);
        template?.WriteTo(writer);
    }

    internal static NumberTemplate? ReadOptional(ref ByteReader reader) => reader.ReadBool() ? Read(ref reader) : null;

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)DocumentDate.DayNumber);
        writer.WriteString(Prefix);
        writer.WriteByte((byte)MinIdDigits);
        writer.WriteString(Suffix);
    }

    internal static NumberTemplate Read(ref ByteReader reader) =>
        new(
            DateOnly.FromDayNumber(reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber)),
            reader.ReadString(),
            reader.ReadByte(),
            reader.ReadString()
        );
}
