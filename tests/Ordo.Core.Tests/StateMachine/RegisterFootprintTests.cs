namespace Ordo.StateMachine.Tests;

/// <summary>Compares what a register is charged with the objects that it really keeps on the heap.</summary>
public sealed class RegisterFootprintTests
{
    private const int RequestCount = 20_000;

    private static readonly DateOnly FirstDay = new(2026, 1, 1);

    private readonly StateMachineDriver _driver = new() { WallClockMs = 1_800_000_000_000 };
    private readonly long _initialHeapBytes;
    private readonly long _initialChargedBytes;

    public RegisterFootprintTests()
    {
        _driver.Apply(new CreateRegisterCommand("r", "{series}-{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));
        (_initialHeapBytes, _initialChargedBytes) = (QuotaTests.MeasureHeapBytes(_driver.State), ChargedBytes);
    }

    private long ChargedBytes => _driver.State.Quotas.TotalUsedBytes - _initialChargedBytes;

    [Theory]
    [InlineData(RequestCount, 0)]
    [InlineData(RequestCount, 36)]
    [InlineData(RequestCount, 200)]
    [InlineData(300, 36)]
    [InlineData(20, 36)]
    [InlineData(1, 36)]
    public void Entries_and_the_keys_that_outlive_them_are_charged_what_they_occupy(int perPeriod, int keyLength)
    {
        Issue(perPeriod, seriesCount: 50, keyLength);
        AssertChargeMatchesHeap();

        if (keyLength > 0)
        {
            Archive();
            AssertChargeMatchesHeap();
        }
    }

    [Fact]
    public void Voids_are_charged_what_they_occupy()
    {
        Issue(perPeriod: RequestCount, seriesCount: 1, keyLength: 0);
        for (var id = 1; id <= RequestCount; id++)
        {
            _driver.Apply(new VoidNumberCommand("r", $"B0-20260101-{id}", "The order was canceled."));
        }

        AssertChargeMatchesHeap();
    }

    [Theory]
    [InlineData(1, 64)]
    [InlineData(50, 64)]
    [InlineData(SeriesRules.MaxSeriesPerRegister, 96)]
    public void An_archived_period_costs_a_few_dozen_bytes(int seriesCount, int maxBytesPerPeriod)
    {
        Issue(perPeriod: 1, seriesCount, keyLength: 36);
        _driver.ClusterTimeMs += IdempotencyKeyRules.DefaultRetentionMs;

        Archive();

        Assert.InRange(ChargedBytes / RequestCount, 1, maxBytesPerPeriod);
        AssertChargeMatchesHeap();
    }

    private void Issue(int perPeriod, int seriesCount, int keyLength)
    {
        for (var request = 0; request < RequestCount; request++)
        {
            var period = request / perPeriod;
            var key = keyLength == 0 ? null : $"{request}".PadLeft(keyLength, '0');
            var command = new IssueNumbersCommand(
                "r",
                FirstDay.AddDays(period / seriesCount),
                1,
                key,
                $"B{period % seriesCount}"
            );
            Assert.Equal(CommandStatus.Ok, _driver.Apply(command).Status);
        }
    }

    private void Archive()
    {
        _driver.Apply(new ArchiveNumbersCommand("r", "", _driver.State.Position));
        while (_driver.State.Registers.HasEntriesToPurge)
        {
            _driver.Apply(new PurgeArchivedEntriesCommand());
        }
    }

    private void AssertChargeMatchesHeap()
    {
        var heapBytes = QuotaTests.MeasureHeapBytes(_driver.State) - _initialHeapBytes;
        Assert.InRange((double)heapBytes / ChargedBytes, 0.8, 1.1);
    }
}
