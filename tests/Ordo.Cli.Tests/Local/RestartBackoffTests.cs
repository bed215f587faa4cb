using Ordo.Cli.Local;

namespace Ordo.Cli.Tests.Local;

/// <summary>Tests the delay before an exited member is restarted.</summary>
public sealed class RestartBackoffTests
{
    private static readonly TimeSpan ShortUptime = RestartBackoff.MinHealthyUptime / 2;

    [Fact]
    public void Member_with_a_healthy_uptime_always_restarts_immediately()
    {
        var backoff = new RestartBackoff();
        Assert.All(Enumerable.Range(0, 100), _ =>
            Assert.Equal(TimeSpan.Zero, backoff.NextDelay(RestartBackoff.MinHealthyUptime))
        );
    }

    [Fact]
    public void Crash_loop_backs_off_exponentially_up_to_a_limit()
    {
        var backoff = new RestartBackoff();
        var delays = Enumerable.Range(0, 13).Select(_ => backoff.NextDelay(ShortUptime).TotalMilliseconds);
        Assert.Equal([0, 100, 200, 400, 800, 1600, 3200, 6400, 12800, 25600, 30000, 30000, 30000], delays);
        Assert.Equal(TimeSpan.Zero, backoff.NextDelay(RestartBackoff.MinHealthyUptime));
        Assert.Equal(TimeSpan.Zero, backoff.NextDelay(ShortUptime));
    }
}
