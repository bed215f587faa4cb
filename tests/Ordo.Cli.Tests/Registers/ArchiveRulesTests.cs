using System.Globalization;
using Ordo.Cli.Registers;
using Ordo.Client;

namespace Ordo.Cli.Tests.Registers;

/// <summary>Tests which periods <c>ordo seq archive</c> closes, and how it names directories.</summary>
public sealed class ArchiveRulesTests
{
    [Theory]
    [InlineData(NumberPeriod.Year, "01-01", "2025", "2025-12-31")]
    [InlineData(NumberPeriod.Year, "04-06", "2025", "2026-04-05")]
    [InlineData(NumberPeriod.Quarter, "07-01", "2025-Q3", "2026-03-31")]
    [InlineData(NumberPeriod.Month, "01-01", "2024-02", "2024-02-29")]
    [InlineData(NumberPeriod.Week, "01-01", "2020-W53", "2021-01-03")]
    [InlineData(NumberPeriod.Day, "01-01", "2025-12-31", "2025-12-31")]
    public void Period_is_closed_only_after_its_last_day(NumberPeriod kind, string yearStart, string period, string end)
    {
        var register = new RegisterInfo { Period = kind, YearStart = MonthDay.Parse(yearStart) };
        var lastDay = DateOnly.Parse(end, CultureInfo.InvariantCulture);

        Assert.False(ArchiveRun.EndsBefore(register, period, lastDay));
        Assert.True(ArchiveRun.EndsBefore(register, period, lastDay.AddDays(1)));
    }

    [Fact]
    public void Sequence_without_periods_is_never_closed()
    {
        var register = new RegisterInfo { Period = NumberPeriod.Never };

        Assert.False(ArchiveRun.EndsBefore(register, "all", DateOnly.MaxValue));
    }

    [Theory]
    [InlineData("invoices")]
    [InlineData("shop-1.credit_notes")]
    [InlineData("contracts")]
    public void Portable_name_is_kept(string name) => Assert.Equal(name, ArchiveDirectory.GetDirectoryName(name));

    [Fact]
    public void Other_names_become_portable_and_stay_distinct()
    {
        string[] names = ["a:b", "A:b", "A_b", "a_B", "..", "...", ".lock", "a.", "nul", "com1.x", new(':', 200)];

        var directories = names.Select(ArchiveDirectory.GetDirectoryName).ToList();

        Assert.All(directories, directory => Assert.Matches(@"^[\w-]{1,200}~[0-9a-f]{8}$", directory));
        Assert.Distinct(directories, StringComparer.OrdinalIgnoreCase);
    }
}
