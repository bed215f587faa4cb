using Ordo.Cli.Resume;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Resume;

public sealed class ResumePlanTests
{
    private static readonly SequenceInfo Tickets = new()
    {
        Name = "tickets",
        Start = 1,
        Step = 1,
        LastId = 7,
        Suspended = true,
    };

    private static readonly SequenceInfo Invoices = CreateRegister(
        "{series}/{yyyy}/{id}",
        new RegisterPeriodInfo
        {
            Name = "2026",
            Start = 1,
            LastId = 5,
            LastNumber = "A/2026/5",
            Series = "A",
        }
    );

    [Fact]
    public void Only_the_highest_number_of_each_period_and_series_is_kept()
    {
        var plan = Plan(
            "invoices,A/2026/9\ninvoices,A/2026/10\ninvoices,B/2026/2\ninvoices,A/2027/1\ninvoices,A/2026/6\n"
        );

        Assert.Equal(
            [("A/2026/10", 5m), ("B/2026/2", 2m), ("A/2027/1", 1m)],
            Assert.Single(plan.Named).Counters.Select(counter => (counter.Highest, counter.Ahead))
        );
        Assert.Empty(plan.Warnings);
    }

    [Theory]
    [InlineData("tickets,41")]
    [InlineData("sequence,number\r\n\r\ntickets,41\r\n")]
    [InlineData("?column?,max(id)\n \"tickets\" , \"41\" \n")]
    [InlineData("tickets,none\ntickets,41\n")]
    public void Common_exports_are_read(string file)
    {
        var plan = Plan(file);

        Assert.Empty(plan.Errors);
        Assert.Equal("41", Assert.Single(Assert.Single(plan.Named).Counters).Highest);
    }

    [Fact]
    public void A_number_can_contain_commas_and_quotes()
    {
        var plan = Plan("invoices,\"2026,\"\"7\"\n", sequences: [CreateRegister("{yyyy},\"{id}")]);

        Assert.Equal("2026,\"7", Assert.Single(Assert.Single(plan.Named).Counters).Highest);
    }

    [Theory]
    [InlineData("", "no rows")]
    [InlineData("sequence,number\n", "no rows")]
    [InlineData("tickets,8\ntick", "Line 2")]
    [InlineData("tickets,8\ninvoices,A/20", "cut off")]
    [InlineData("tickets,8\n,9\n", "invalid sequence name")]
    [InlineData("tickets,8\ninvoices,\"A\ntickets,9\"\n", "quote")]
    [InlineData("tickets,8\ninvoices,A/2026/6\rtickets,9\n", "two columns")]
    [InlineData("tickets;8\n", "two columns")]
    [InlineData(null, "--used")]
    public void A_damaged_or_missing_file_resumes_nothing(string? file, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<CommandException>(() => Plan(file, new(0))).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("invoices,draft", "does not match")]
    [InlineData("invoices,A/2026/6\ninvoices,6\ninvoices,A/2026/7", "line 2")]
    [InlineData("invoices,A/2026/6,paid", "does not match")]
    [InlineData("invoices,", "is empty")]
    [InlineData("orders,5", "ordo seq create orders")]
    [InlineData("orders,NULL", "ordo seq create orders")]
    public void A_failing_row_stops_its_sequence_and_all(string rows, string message)
    {
        var plan = Plan($"{rows}\ntickets,8\n", new(0));

        Assert.Contains(message, Assert.Single(plan.Errors).Value, StringComparison.Ordinal);
        Assert.Equal(Tickets, Assert.Single(plan.Named).Sequence);
        Assert.False(plan.ResumesAll);
    }

    [Theory]
    [InlineData(0L, false, true)]
    [InlineData(null, false, false)]
    [InlineData(0L, true, false)]
    public void An_omitted_sequence_needs_a_margin_and_a_current_backup(long? skip, bool mustBeNamed, bool resumes) =>
        Assert.Equal(
            resumes,
            Plan("invoices,A/2026/5\n", new(skip), [Invoices, Tickets with { MustBeNamed = mustBeNamed }]).ResumesAll
        );

    [Fact]
    public void A_last_row_in_another_format_fails_only_its_sequence()
    {
        SequenceInfo[] sequences = [CreateRegister("INV-{yyyy}-{id}"), Tickets];

        Assert.Equal(["invoices"], Plan("tickets,8\ninvoices,R-2027-1", sequences: sequences).Errors.Keys);
        Assert.Throws<CommandException>(() => Plan("tickets,8\ninvoices,IN", sequences: sequences));
        Assert.Throws<CommandException>(() => Plan("tickets,8\ntickets,", sequences: sequences));
    }

    [Fact]
    public void A_run_without_a_file_can_be_repeated_with_the_same_margin()
    {
        SequenceInfo[] resumed = [Tickets with { Suspended = false }];

        Assert.True(Plan(file: null, new(Skip: 7), resumed).ResumesAll);
        Assert.Throws<CommandException>(() => Plan(file: null, new(Skip: 100), resumed));
        Assert.Throws<CommandException>(() => Plan(file: null, new(Skip: 7), [Tickets]));
    }

    [Fact]
    public void A_cluster_without_numbers_needs_no_file() =>
        Assert.True(Plan(file: null, new(Skip: null), [CreateRegister("{yyyy}-{id}")]).ResumesAll);

    [Theory]
    [InlineData("invoices,A/2026/4\n", "is behind")]
    [InlineData("invoices,A/2027/4\n", "lacks the period or series of A/2026/5")]
    [InlineData("tickets,8\n", "omits the sequence")]
    [InlineData("invoices,A/2026/6", "cut off")]
    public void Signs_of_an_incomplete_export_are_reported(string file, string warning) =>
        Assert.Contains(warning, Assert.Single(Plan(file, new(0)).Warnings), StringComparison.Ordinal);

    [Theory]
    [InlineData("none", 0)]
    [InlineData("7", 0)]
    [InlineData("8", 1)]
    public void An_active_sequence_is_changed_only_by_a_higher_number(string number, int changes)
    {
        var plan = Plan($"tickets,{number}\n", sequences: [Tickets with { Suspended = false }]);

        Assert.Equal((changes, 0), (plan.Named.Count, plan.Errors.Count));
    }

    [Fact]
    public void A_large_plan_shows_the_largest_change_and_every_omitted_sequence()
    {
        var sequences = Enumerable.Range(0, 1030).Select(index => Tickets with { Name = $"t{index}" });
        var file = string.Concat(Enumerable.Range(0, 1000).Select(index => $"t{index},{(index == 500 ? 907 : 8)}\n"));
        using var output = new StringWriter();

        ResumePlanPrinter.Write(Plan(file, new(5), [.. sequences]), output);

        var lines = output.ToString().Split(output.NewLine);
        Assert.Contains("  t500: from 7 to 907 (+900)", lines);
        Assert.Equal(30, lines.Count(line => line.EndsWith("skips 5", StringComparison.Ordinal)));
        Assert.InRange(lines.Length, 30, 70);
    }

    private static ResumePlan Plan(string? file, ResumeAll? all = null, SequenceInfo[]? sequences = null) =>
        ResumePlan.Create(
            sequences ?? [Invoices, Tickets],
            file is null ? null : UsedNumbersFile.ReadRows(new StringReader(file)),
            all
        );

    private static SequenceInfo CreateRegister(string format, params RegisterPeriodInfo[] periods) =>
        Tickets with
        {
            Name = "invoices",
            Format = format,
            LastNumber = periods.LastOrDefault()?.LastNumber,
            Register = new RegisterInfo
            {
                Period = NumberPeriod.Year,
                Formats = [new() { Format = format }],
                Periods = periods,
            },
        };
}
