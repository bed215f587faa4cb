using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// How the numbers of one date are printed: what stands before and behind the id, and how many digits it has at least.
/// </summary>
public sealed record PrintedForm(DateOnly Date, string Before, int Digits, string After)
{
    private const string Zeros = "000000000000000000";

    /// <summary>The date as answers have it, such as 2026-12-31.</summary>
    public string DateText { get; } = Date.ToString("O", CultureInfo.InvariantCulture);

    public string TextOf(long id)
    {
        Span<char> number = stackalloc char[Zeros.Length + 1];
        id.TryFormat(number, out var length, provider: CultureInfo.InvariantCulture);
        return string.Concat(Before, Zeros.AsSpan(0, Math.Max(0, Digits - length)), number[..length], After);
    }

    /// <summary>Several numbers, with a line each: no format has an end of line.</summary>
    public string LinesOf(long first, long last) =>
        first == last ? TextOf(first) : string.Join('\n', TextsOf(first, last));

    public IEnumerable<string> TextsOf(long first, long last)
    {
        for (var id = first; id <= last; id++)
        {
            yield return TextOf(id);
        }
    }

    internal void WriteTo(ByteWriter writer)
    {
        writer.Var((ulong)Date.DayNumber);
        writer.Text(Before);
        writer.Byte((byte)Digits);
        writer.Text(After);
    }

    internal static PrintedForm Read(ref ByteReader reader) =>
        new(
            DateOnly.FromDayNumber(reader.Count(DateOnly.MaxValue.DayNumber)),
            reader.Text(),
            reader.Byte(),
            reader.Text()
        );
}
