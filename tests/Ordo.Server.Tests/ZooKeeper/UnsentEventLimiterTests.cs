using Ordo.Server.ZooKeeper;

namespace Ordo.Server.Tests.ZooKeeper;

public sealed class UnsentEventLimiterTests
{
    [Fact]
    public void Connections_that_fill_their_shares_in_turn_do_not_exceed_the_limit()
    {
        var limiter = new UnsentEventLimiter(maxBytes: 1800);
        var reservedBytes = 0;
        foreach (var account in Enumerable.Range(0, 100).Select(_ => limiter.OpenAccount()))
        {
            while (account.TryReserve(1))
            {
                reservedBytes++;
            }
        }

        Assert.Equal(1800, reservedBytes);
    }

    [Fact]
    public void A_client_that_does_not_read_leaves_the_others_their_share()
    {
        var limiter = new UnsentEventLimiter(maxBytes: 1800);
        using var reading = limiter.OpenAccount();
        using var idle = limiter.OpenAccount();
        using (var stalled = limiter.OpenAccount())
        {
            Assert.True(stalled.TryReserve(900));
            Assert.False(stalled.TryReserve(1));
            Assert.True(reading.TryReserve(300));
            Assert.False(reading.TryReserve(1));
        }

        Assert.True(reading.TryReserve(600));
    }
}
