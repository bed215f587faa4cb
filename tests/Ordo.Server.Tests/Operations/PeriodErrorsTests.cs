using Ordo.Server.Features;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Operations;

public sealed class PeriodErrorsTests
{
    [Theory]
    [InlineData(null, null, "only period is 'all'")]
    [InlineData("day", null, "each day, so use a name such as 2026-12-31,")]
    [InlineData("week", null, "each week, so use a name such as 2026-W53,")]
    [InlineData("month", null, "each month, so use a name such as 2026-12,")]
    [InlineData("quarter", "04-01", "each quarter, so use a name such as 2026-Q3,")]
    [InlineData("year", "04-01", "year begins on 04-01")]
    public void An_invalid_period_is_answered_with_the_names_of_its_sequence(
        string? kind,
        string? yearStart,
        string advice
    )
    {
        var naming = new PeriodNaming(PeriodRule.Parse(kind, yearStart));
        var result = CommandResult.FromStatus(CommandStatus.PeriodNotFound, naming);

        var error = RegisterErrors.Find(result, command: null, "tills", number: "");

        Assert.Contains(advice, error!.Message, StringComparison.Ordinal);
    }
}
