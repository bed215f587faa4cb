namespace Ordo.StateMachine.Tests;

/// <summary>A register shows the digits of a lost date as unknown, and never guesses them.</summary>
public sealed class UnknownDateTests
{
    private const string Name = "sales";

    private readonly ReloadingDriver _driver = new();

    [Theory]
    [InlineData("{yyyy}/{MM}/{id}", PeriodKind.Year, 101, "2026/??/1")]
    [InlineData("{yyyy}/{MM}/{id}", PeriodKind.Year, 406, "2026/??/1")]
    [InlineData("{yyyy}/{MM}/{id}", PeriodKind.None, 101, "????/??/1")]
    [InlineData("{yyyy}Q{q}/{MM}/{id}", PeriodKind.Quarter, 101, "2026Q4/??/1")]
    [InlineData("{yy}{MM}{dd}-{id}{luhn}", PeriodKind.Month, 101, "2611??-1?")]
    [InlineData("{yyyy}W{ww}-{MM}{dd}-{id}", PeriodKind.Week, 101, "2026W45-11??-1")]
    [InlineData("?{yyyy}-{id}", PeriodKind.Year, 101, "?2026-1")]
    public void Only_the_end_of_a_range_has_its_whole_text(string format, PeriodKind kind, int yearStart, string first)
    {
        var rule = new PeriodRule(kind, yearStart);
        var last = NumberFormat.Parse(format, rule).CreateTemplateForDate(new DateOnly(2026, 11, 3)).Format(2);
        Restore(format, rule, last);

        Assert.Equal([first, last], ListNumbers());
        Assert.Equal(first, _driver.State.Registers.DescribeRegister(Name)!.Periods[0].FirstFormattedNumber);
        Assert.Equal([last], ListNumbers(new RegisterQuery { AfterNumber = first }));
        Assert.Equal(first, Void(first));
    }

    [Fact]
    public void Void_keeps_the_text_that_it_states()
    {
        Restore("{yyyy}/{MM}/{id}", new PeriodRule(PeriodKind.Year), "2026/11/4");

        Assert.Equal("2026/10/1", Void("2026/10/1"));
        _driver.Require(new VoidNumberCommand(Name, "", "jam", Id: 2));

        Assert.Equal(["2026/10/1", "2026/??/2", "2026/??/3", "2026/11/4"], ListNumbers());
        Assert.Equal("2026/10/1", _driver.State.Registers.DescribeRegister(Name)!.Periods[0].FirstFormattedNumber);
        _driver.Require(new VoidNumberCommand(Name, "????/??/3", "jam"), CommandStatus.NumberNotFound);
    }

    [Fact]
    public void Page_at_an_earlier_position_lacks_later_voids()
    {
        Restore("{yyyy}-{id}", new PeriodRule(PeriodKind.Year), "2026-1");
        var position = _driver.State.Position;
        Void("2026-1");

        var (_, page) = _driver.State.Registers.ReadPage(Name, new RegisterQuery(), default, position, limit: 10);

        Assert.Equal(RegisterEntryKind.Restored, Assert.Single(page!.Numbers).Kind);
    }

    private void Restore(string format, PeriodRule rule, string lastUsed)
    {
        _driver.Require(new CreateRegisterCommand(Name, format, rule));
        _driver.BackUpAndRestore();
        _driver.Require(Resume.After(Name, lastUsed));
    }

    private string Void(string number)
    {
        var voided = Assert.IsType<VoidedNumber>(_driver.Require(new VoidNumberCommand(Name, number, "jam")));
        return voided.Template.Format(voided.Id);
    }

    private IEnumerable<string> ListNumbers(RegisterQuery? query = null) =>
        RegisterTests.ReadAllNumbers(_driver.State, Name, query).Select(number => number.FormattedNumber);
}
