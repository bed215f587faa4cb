using System.Globalization;
using System.Text;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>
/// Checks that the text of a number reveals its period, series and ID. This implies that no two numbers of one format
/// have the same text.
/// </summary>
internal sealed class NumberFormatTarget : FuzzTarget
{
    // The fields are the period, the start of the year, the format, a date, a series, an ID, and any text to parse.
    private static readonly string[] Seeds =
    [
        "|01-01|A-{id}-{luhn}|2026-05-01|A|7|A-7-5",
        "|01-01|{id:000000000000000000}|2026-05-01|A|1|9223372036854775808",
        "year|04-01|{series}-{yyyy}/{MM}-{id:0000}|2027-01-15|BER|12345|BER-2026/01-0001",
        "quarter|07-01|{yy}Q{q}-{id}-{mod97}|2001-01-01|A|1|00Q3-1-10",
        "week|01-01|{yyyy}W{ww}/{id:00}|2027-01-01|A|0|2026W53/01",
        "month|01-01|{yy}{MM}{id:000}|2099-12-31|A|9223372036854775807|9912001",
        "day|01-01|{yyyy}{MM}{dd}-{id}|2028-02-29|A|10|20280229-1",
    ];

    protected override bool Execute(byte[] input)
    {
        var fields = Encoding.UTF8.GetString(input).Split('|');
        if (fields is not [var period, var yearStart, var pattern, var dateText, var series, var idText, var anyText])
        {
            return false;
        }

        var rule = PeriodRule.Parse(period.Length == 0 ? null : period, yearStart);
        if ((rule.Validate() ?? NumberFormat.Validate(pattern, rule)) is not null)
        {
            return false;
        }

        var format = NumberFormat.Parse(pattern, rule);
        _ = format.ParseNumber(anyText);
        _ = rule.TryParsePeriodName(anyText, out _);
        if (
            !PeriodRule.TryParseDate(dateText, out var date)
            || !long.TryParse(idText, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || series.Length == 0
            || (PeriodRule.ValidateDate(date) ?? SeriesRules.Validate(series)) is not null
        )
        {
            return false;
        }

        var expected = new ParsedNumber(rule.GetPeriodStartDate(date), format.HasSeries ? series : "", id);
        var text = format.CreateTemplateForDate(date, expected.Series).Format(id);
        var parsed = format.ParseNumber(text);
        Check(parsed is not null, $"The format '{pattern}' cannot parse its own number '{text}'.");
        var actual = parsed.Value with { Date = rule.GetPeriodStartDate(parsed.Value.Date) };
        Check(actual == expected, $"The format '{pattern}' parses its own number '{text}' as {actual}.");
        return true;
    }

    public override IEnumerable<byte[]> CreateSeeds() => Seeds.Select(Encoding.UTF8.GetBytes);
}
