using Ordo.Primitives;

namespace Ordo.Simulation.Tests.World;

public sealed class MemberClockTests
{
    [Theory]
    [InlineData(-200_000)]
    [InlineData(0)]
    [InlineData(200_000)]
    public void ToWorldTime_returns_the_first_instant_that_reaches_the_local_time(long partsPerMillion)
    {
        var clock = new MemberClock(new Instant(1_000_000));
        clock.SetDrift(new Instant(500), partsPerMillion);
        for (var localMicroseconds = 1_000_501; localMicroseconds < 1_002_500; localMicroseconds += 37)
        {
            var worldTime = clock.ToWorldTime(new Instant(localMicroseconds));
            Assert.True(clock.ToLocalMonotonicTime(worldTime) >= new Instant(localMicroseconds));
            Assert.True(
                clock.ToLocalMonotonicTime(new Instant(worldTime.Microseconds - 1)) < new Instant(localMicroseconds)
            );
        }
    }

    [Fact]
    public void Changing_the_drift_does_not_make_the_clock_jump()
    {
        var clock = new MemberClock(new Instant(0));
        clock.SetDrift(new Instant(1000), 100_000);
        Assert.Equal(new Instant(1000), clock.ToLocalMonotonicTime(new Instant(1000)));
        Assert.Equal(new Instant(2100), clock.ToLocalMonotonicTime(new Instant(2000)));
        clock.SetDrift(new Instant(2000), 0);
        Assert.Equal(new Instant(3100), clock.ToLocalMonotonicTime(new Instant(3000)));
    }

    [Fact]
    public void Distant_future_converts_without_overflow()
    {
        Assert.True(new MemberClock(new Instant(0)).ToWorldTime(Instant.DistantFuture) > new Instant(86_400_000_000));
    }
}
