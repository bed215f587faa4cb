using Ordo.Cli.Registers;
using Ordo.Client;

namespace Ordo.Cli.Tests.Registers;

public sealed class RegisterReconciliationTests
{
    [Theory]
    [InlineData("", "2026-06-3", 0)]
    [InlineData("", "2026-06-4", 2)]
    [InlineData("", "2027-07-3", 2)]
    [InlineData("2026-07-01", "2026-06-3", 2)]
    public void Only_a_row_without_a_date_matches_another_month(string date, string document, int differences)
    {
        var register = new RegisterInfo
        {
            Period = NumberPeriod.Year,
            Formats = [new() { Format = "{yyyy}-{MM}-{id}" }],
        };
        var reconciliation = new RegisterReconciliation([document]);

        reconciliation.CompareRowWithDocuments(new RegisterCsvRow(["2026-07-3", "2026", "3", date, "", "", "", ""]));
        reconciliation.ClassifyUnmatchedNumbers(register, periodFilter: null);

        Assert.Equal(differences, reconciliation.Differences.Count);
    }
}
