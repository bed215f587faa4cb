using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Numbers as people print them: which formats there are, what they give, and that no two numbers look alike.
/// </summary>
public sealed class NumberFormatTests
{
    private static readonly PeriodRule Always = new(PeriodKind.None);
    private static readonly PeriodRule Yearly = new(PeriodKind.Year);
    private static readonly PeriodRule FromJuly = new(PeriodKind.Year, 701);
    private static readonly PeriodRule FromApril = new(PeriodKind.Year, 401);
    private static readonly PeriodRule Monthly = new(PeriodKind.Month);
    private static readonly PeriodRule Daily = new(PeriodKind.Day);

    public static TheoryData<string, PeriodRule, string, string> Printed =>
        new()
        {
            { "INV-{yyyy}-{id:00000}", Yearly, "2026-12-31", "INV-2026-00017" },
            { "INV-{yyyy}-{id:00000}", FromJuly, "2026-12-31", "INV-2026-00017" },
            { "INV-{yyyy}-{id:00000}", FromJuly, "2027-06-30", "INV-2026-00017" },
            { "INV-{yyyy}-{id:00000}", FromJuly, "2027-07-01", "INV-2027-00017" },
            { "INV/{yyyy}-{end:yy}/{id:0000}", FromApril, "2027-03-31", "INV/2026-27/0017" }, // As tax laws of India have it.
            { "FY{end:yyyy}-{id}", FromJuly, "2026-07-01", "FY2027-17" },
            { "{id}/{end:yy}", FromJuly, "2099-12-31", "17/00" },
            { "{yy}{MM}{id:000}", Monthly, "2026-02-03", "2602017" },
            { "{yyyy}/{MM}/{id:0000}", Yearly, "2026-02-03", "2026/02/0017" },
            { "{dd}.{MM}.{yyyy} Nr. {id}", Daily, "2026-02-03", "03.02.2026 Nr. 17" },
            { "№ {id:000}", Always, "2026-02-03", "№ 017" },
        };

    [Theory]
    [MemberData(nameof(Printed))]
    public void A_number_is_printed_and_read_back(string format, PeriodRule rule, string date, string text)
    {
        var day = DateOnly.Parse(date, System.Globalization.CultureInfo.InvariantCulture);
        var read = NumberFormat.Of(format, rule);
        Assert.Equal(text, read.FormOf(day).TextOf(17));
        Assert.True(read.TryRead(text, out var like, out var id));
        Assert.Equal((rule.BeginOf(day), 17), (rule.BeginOf(like), id));
        Assert.Equal(text, read.FormOf(like).TextOf(17));
    }

    [Theory]
    [InlineData("INV-{yyyy}", PeriodKind.Year, "needs {id}")]
    [InlineData("INV-{id:00000}", PeriodKind.Year, "need {yyyy}")]
    [InlineData("INV-{yyyy}-{id}", PeriodKind.Month, "need {MM}")]
    [InlineData("INV-{yy}{MM}-{id}", PeriodKind.Day, "need {dd}")]
    [InlineData("{id}-{id}", PeriodKind.None, "{id} once")]
    [InlineData("{id}-{ID}", PeriodKind.None, "no field {ID}")]
    [InlineData("{id:#}", PeriodKind.None, "no field {id:#}")]
    [InlineData("{id", PeriodKind.None, "brace")]
    [InlineData("id}", PeriodKind.None, "brace")]
    [InlineData(" {id}", PeriodKind.None, "spaces")]
    [InlineData("{id}\n", PeriodKind.None, "characters")]
    [InlineData("", PeriodKind.None, "characters")]
    public void What_would_not_do_is_refused_in_one_line(string format, PeriodKind kind, string says) =>
        Assert.Contains(says, NumberFormat.Check(format, new PeriodRule(kind)), StringComparison.Ordinal);

    [Theory]
    [InlineData(229, "29th of February")]
    [InlineData(230, "such as 07-01")]
    [InlineData(1301, "such as 07-01")]
    [InlineData(0, "such as 07-01")]
    public void A_year_begins_on_a_day_that_each_year_has(int begins, string says) =>
        Assert.Contains(says, new PeriodRule(PeriodKind.Year, begins).Check(), StringComparison.Ordinal);

    [Theory]
    [InlineData("INV-{yyyy}-{id:00000}", "INV-{yyyy}-{id:000000}", false)]
    [InlineData("INV-{yyyy}-{id:00000}", "RE-{yyyy}-{id:00000}", false)]
    [InlineData("INV-{yyyy}-{id:00000}", "INV-{yy}-{id:00000}", false)]
    [InlineData("{yyyy}{id:0000}", "{yyyy}{id:00000}", false)]
    [InlineData("{yy}{id:000000}", "{yyyy}{id:0000}", true)] // 20260001 is both.
    [InlineData("{yyyy}{id}", "{id}{yyyy}", true)]
    [InlineData("A{yyyy}-{id}", "A{id}-{yyyy}", true)]
    public void Formats_that_could_give_the_same_text_are_known(string one, string other, bool alike)
    {
        Assert.Equal(alike, NumberFormat.Of(one, Yearly).MayLookLike(NumberFormat.Of(other, Yearly)));
        Assert.Equal(alike, NumberFormat.Of(other, Yearly).MayLookLike(NumberFormat.Of(one, Yearly)));
    }

    /// <summary>
    /// Random formats and numbers: whatever two numbers of different periods or ids there are, their texts differ.
    /// </summary>
    [Fact]
    public void No_two_numbers_look_alike()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        string[] pieces = ["{yyyy}", "{yy}", "{MM}", "{dd}", "{end:yy}", "{end:yyyy}", "-", "2", "20", "A", "/"];
        PeriodRule[] rules = [Yearly, FromJuly, Monthly, Daily];
        var tried = 0;
        while (tried < TestRun.Rounds(defaultTier: 60, higherTiers: 300))
        {
            var rule = rules[random.Below(rules.Length)];
            var formats = Enumerable.Range(0, 2).Select(_ => Draw()).ToArray();
            if (formats.Any(format => NumberFormat.Check(format, rule) is not null))
            {
                continue;
            }

            tried++;
            var (one, other) = (NumberFormat.Of(formats[0], rule), NumberFormat.Of(formats[1], rule));
            var texts = new Dictionary<string, (DateOnly, long)>();
            for (var round = 0; round < 200; round++)
            {
                // The other format counts from 2050 on.
                var date = PeriodRule.FirstDate.AddDays(random.Below(36_159));
                var begin = rule.BeginOf(date);
                var format = begin.Year < 2050 || one.MayLookLike(other) ? one : other;
                var id = random.Below(random.Chance(0.5) ? 20 : 300_000);
                var text = format.FormOf(date).TextOf(id);
                Assert.True(
                    texts.TryAdd(text, (begin, id)) || texts[text] == (begin, id),
                    $"seed {seed}: {text} is {texts[text]} and {(begin, id)}, {one} and {other}"
                );
                Assert.True(
                    format.TryRead(text, out var like, out var readId) && (rule.BeginOf(like), readId) == (begin, id),
                    $"seed {seed}: {text} of {format} reads as {like} {readId}"
                );
            }
        }

        string Draw()
        {
            var parts = Enumerable
                .Range(0, 1 + random.Below(5))
                .Select(_ => pieces[random.Below(pieces.Length)])
                .ToList();
            parts.Insert(random.Below(parts.Count + 1), random.Chance(0.5) ? "{id}" : "{id:0000}");
            return string.Concat(parts);
        }
    }
}
