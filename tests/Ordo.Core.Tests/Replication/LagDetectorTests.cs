using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication.Tests;

public sealed class LagDetectorTests
{
    private const long EntriesPerSecond = 100_000;

    private readonly LagDetector _detector = new();

    [Theory]
    [InlineData(4, false)]
    [InlineData(6, true)]
    public void Steady_lag_gives_a_steady_result(int lagSeconds, bool isBehind)
    {
        for (var second = 0; second < 60; second++)
        {
            var now = new Instant(0) + TimeSpan.FromSeconds(second);
            _detector.OnPeerApplied(new LogIndex(second * EntriesPerSecond), now);
            if (second >= lagSeconds)
            {
                Assert.Equal(isBehind, _detector.IsBehind(new LogIndex((second - lagSeconds) * EntriesPerSecond)));
            }
        }
    }

    [Fact]
    public void Restarted_member_is_behind_until_it_has_the_entries_that_it_missed()
    {
        _detector.OnPeerApplied(new LogIndex(100), new Instant(0));

        Assert.True(_detector.IsBehind(new LogIndex(99)));
        Assert.False(_detector.IsBehind(new LogIndex(100)));
    }
}
