namespace Ordo.StateMachine.Tests;

/// <summary>Compares what a register is charged with the objects that it really keeps on the heap.</summary>
public sealed class RegisterFootprintTests
{
    private const int RequestCount = 20_000;

    private static readonly DateOnly FirstDay = new(2026, 1, 1);

    /// <summary>At the first feature level, a trim leaves only the counters.</summary>
    private readonly StateMachineDriver _driver = new(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial))
    {
        WallClockMs = 1_800_000_000_000,
    };
    private readonly long _initialHeapBytes;
    private readonly long _initialChargedBytes;

    public RegisterFootprintTests()
    {
        _driver.Apply(new CreateRegisterCommand("r", "{series}-{yyyy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));
        (_initialHeapBytes, _initialChargedBytes) = (QuotaTests.MeasureHeapBytes(_driver.State), ChargedBytes);
    }

    private long ChargedBytes => _driver.State.WorkingStateBytes - _initialChargedBytes;

    [Fact]
    public void A_number_with_a_key_takes_120_bytes_of_disk_and_no_working_state()
    {
        Issue(perPeriod: RequestCount, seriesCount: 1);

        Assert.InRange(_driver.State.Quotas.Disk.UsedBytes / RequestCount, 1, 120);
        Assert.InRange(ChargedBytes, 1, 1000);
        Assert.InRange(QuotaTests.MeasureHeapBytes(_driver.State) - _initialHeapBytes, 1, 4000);
    }

    [Theory]
    [InlineData(1, 72)]
    [InlineData(50, 72)]
    [InlineData(SeriesRules.InitialMaxSeriesPerRegister, 100)]
    public void A_counter_costs_a_few_dozen_bytes(int seriesCount, int maxBytesPerCounter)
    {
        Issue(perPeriod: 1, seriesCount);
        _driver.ClusterTimeMs += IdempotencyKeyRules.DefaultRetentionMs;
        var dayCount = RequestCount / seriesCount;
        for (var day = 0; day < dayCount; day++)
        {
            _driver.CloseAndTrim("r", $"{FirstDay.AddDays(day):O}");
        }

        // Closing has added one row to each period.
        Assert.InRange(ChargedBytes / (RequestCount + dayCount), 1, maxBytesPerCounter);
        var heapBytes = QuotaTests.MeasureHeapBytes(_driver.State.Reload()) - _initialHeapBytes;
        Assert.InRange((double)heapBytes / ChargedBytes, 0.8, 1.1);
    }

    private void Issue(int perPeriod, int seriesCount)
    {
        for (var request = 0; request < RequestCount; request++)
        {
            var period = request / perPeriod;
            var key = $"{request:D36}";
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
}
