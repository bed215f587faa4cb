using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Formats the numbers of one document date as a prefix, a zero-padded ID and a suffix.</summary>
public sealed record NumberTemplate(DateOnly DocumentDate, string Prefix, int MinIdDigits, string Suffix)
{
    private const string ZeroPadding = "000000000000000000";

    /// <summary>The series, or an empty string. The prefix or the suffix already contains it.</summary>
    public string Series { get; init; } = "";

    public CheckDigitKind CheckDigitKind { get; init; }

    /// <summary>The text after the check digits. The check digits follow <see cref="Suffix"/>.</summary>
    public string TextAfterCheckDigits { get; init; } = "";

    /// <summary>The document date in ISO 8601 format, such as 2026-12-31.</summary>
    public string DocumentDateText { get; } = DocumentDate.ToString("O", CultureInfo.InvariantCulture);

    public string Format(long id)
    {
        Span<char> number = stackalloc char[ZeroPadding.Length + 1];
        id.TryFormat(number, out var length, provider: CultureInfo.InvariantCulture);
        var text = string.Concat(
            Prefix,
            ZeroPadding.AsSpan(0, Math.Max(0, MinIdDigits - length)),
            number[..length],
            Suffix
        );
        return text + CheckDigits.Compute(CheckDigitKind, text) + TextAfterCheckDigits;
    }

    public IEnumerable<string> FormatRange(long first, long last)
    {
        // The loop counts the previous ID, so that it also ends if the last ID is long.MaxValue.
        for (var previous = first - 1; previous < last; previous++)
        {
            yield return Format(previous + 1);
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
        writer.WriteString(Series);
        writer.WriteByte((byte)CheckDigitKind);
        writer.WriteString(TextAfterCheckDigits);
    }

    internal static NumberTemplate Read(ref ByteReader reader)
    {
        var date = DateOnly.FromDayNumber(reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber));
        var template = new NumberTemplate(date, reader.ReadString(), reader.ReadByte(), reader.ReadString())
        {
            Series = reader.ReadString(),
            CheckDigitKind = (CheckDigitKind)reader.ReadByte(),
            TextAfterCheckDigits = reader.ReadString(),
        };
        if (template.MinIdDigits > ZeroPadding.Length + 1 || !Enum.IsDefined(template.CheckDigitKind))
        {
            reader.MarkFailed();
        }

        return template;
    }
}
