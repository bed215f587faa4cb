using System;
using System.Linq;

namespace Ordo.StateMachine;

// A skipped or restored number has a period, but no date. This file prints the digits that depend on the date as
// question marks, as in INV/2026/??/0002, because a guess would be a number that no document has.
public sealed partial class NumberFormat
{
    internal const char UnknownDigit = '?';

    /// <summary>Whether the text of a number in this period says more about its date than the period does.</summary>
    internal bool DependsOnDate(DateOnly periodStart) =>
        _segments.Exists(segment => VariesInPeriod(segment.Field, periodStart));

    /// <summary>Works like <see cref="CreateTemplateForDate"/>, if only the period of the date is certain.</summary>
    internal NumberTemplate CreateTemplateForPeriodOf(DateOnly date, string series)
    {
        var periodStart = _periodRule.GetPeriodStartDate(date);
        var idIndex = IndexOf(FormatField.Id);
        var checkIndex = HasCheckDigits ? IndexOf(FormatField.AnyCheck) : _segments.Count;
        if (!_segments.Take(checkIndex).Any(segment => VariesInPeriod(segment.Field, periodStart)))
        {
            return CreateTemplateForDate(date, series) with { TextAfterCheckDigits = Render((checkIndex + 1)..) };
        }

        return new NumberTemplate(date, Render(..idIndex), _minIdDigits, Render((idIndex + 1)..)) { Series = series };

        string Render(Range range) => string.Concat(_segments.Take(range).Select(RenderIfKnown));

        string RenderIfKnown(FormatSegment segment) =>
            FormatField.AnyCheck.HasFlag(segment.Field) || VariesInPeriod(segment.Field, periodStart)
                ? new string(UnknownDigit, segment.MinLength)
                : RenderSegment(segment, date, series);
    }

    /// <summary>Reverses <see cref="CreateTemplateForPeriodOf"/>. The date is any one of the period.</summary>
    internal ParsedNumber? ParseNumberWithoutDate(ReadOnlySpan<char> text) =>
        ParseNumber(text, allowsUnknownDigits: true) is { } number
        && text.SequenceEqual(CreateTemplateForPeriodOf(number.Date, number.Series).Format(number.Id))
            ? number
            : null;

    private bool VariesInPeriod(FormatField field, DateOnly periodStart)
    {
        if (!FormatField.AnyDate.HasFlag(field))
        {
            return false;
        }

        // A fiscal year can start and end in the same month, so comparing its ends is not enough.
        if (_periodRule.Kind == PeriodKind.None || (_periodRule.Kind == PeriodKind.Year && field == FormatField.Month))
        {
            return true;
        }

        var lastDay = _periodRule.GetNextPeriodStartDate(periodStart).AddDays(-1);
        return GetDateFieldValue(field, periodStart) != GetDateFieldValue(field, lastDay);
    }
}
