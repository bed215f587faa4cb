using Ordo.Cli.Sequences;
using Ordo.Client;

namespace Ordo.Cli.Tests.Sequences;

/// <summary>
/// Tests how <c>ordo next --interval</c> collects and formats its statistics. The command requests IDs continuously.
/// </summary>
public sealed class IdRequestStatisticsTests
{
    private readonly TestClock _clock = new();

    [Fact]
    public void Tracks_ids_latency_stalls_and_failures()
    {
        var statistics = new IdRequestStatistics(_clock);
        AdvanceClockAndRecordResponse(statistics, 1, 1, 2);
        AdvanceClockAndRecordResponse(statistics, 2, 4, 101);
        statistics.RecordFailure();
        AdvanceClockAndRecordResponse(statistics, 5, 5, 50);

        Assert.Equal(
            (5, 5, 1, 1),
            (statistics.IdCount, statistics.LastId, statistics.SlowResponseCount, statistics.FailureCount)
        );
        Assert.Equal(
            (51, 101, 50),
            (
                statistics.MeanLatency.TotalMilliseconds,
                statistics.MaxLatency.TotalMilliseconds,
                statistics.LastLatency.TotalMilliseconds
            )
        );
        Assert.Equal(
            "5 IDs in 0.2 s (32.7/s); 51 ms each, 101 ms at most; 1 stall up to 101 ms; 1 failed",
            IdRequestStatisticsFormatter.FormatSummary(statistics, reconnects: 0)
        );
    }

    [Fact]
    public void Unknown_outcomes_are_reported_separately_from_failures()
    {
        var statistics = new IdRequestStatistics(_clock);
        AdvanceClockAndRecordResponse(statistics, 1, 1, 50);
        statistics.RecordUnknownOutcome();
        Assert.Equal(
            "1 IDs in 0.1 s (20.0/s); 50 ms each, 50 ms at most; 1 unknown; "
                + "requests with an unknown outcome may have used up IDs that were not printed",
            IdRequestStatisticsFormatter.FormatSummary(statistics, reconnects: 0)
        );
        Assert.EndsWith(
            " · 1 unknown",
            IdRequestStatisticsFormatter.FormatStatus(statistics, null, 0, null, 79),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Rate_covers_the_last_second()
    {
        var statistics = new IdRequestStatistics(_clock);
        for (var id = 1; id <= 100; id++)
        {
            AdvanceClockAndRecordResponse(statistics, id, id, 10);
        }

        Assert.Equal(100, statistics.RecentIdsPerSecond, tolerance: 2);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(0, statistics.RecentIdsPerSecond);
    }

    [Fact]
    public void Status_line_puts_important_fields_first_and_fits_the_width()
    {
        var statistics = new IdRequestStatistics(_clock);
        Assert.Equal(
            "0.0/s · last - · waiting 1.5 s · no member yet",
            IdRequestStatisticsFormatter.FormatStatus(statistics, null, 0, TimeSpan.FromSeconds(1.5), 79)
        );
        AdvanceClockAndRecordResponse(statistics, 41, 42, 200);
        Assert.Equal(
            "10.0/s · last 42 · 200 ms · 127.0.0.1:7410 · 1 stall up to 200 ms · 2 reconnects",
            IdRequestStatisticsFormatter.FormatStatus(statistics, "127.0.0.1:7410", 2, null, 80)
        );
        Assert.Equal(
            "10.0/s · last 42",
            IdRequestStatisticsFormatter.FormatStatus(statistics, "127.0.0.1:7410", 2, null, 16)
        );
    }

    private void AdvanceClockAndRecordResponse(IdRequestStatistics statistics, long first, long last, int milliseconds)
    {
        var latency = TimeSpan.FromMilliseconds(milliseconds);
        _clock.Advance(latency);
        statistics.RecordResponse(new IdRange(first, last), latency);
    }
}
