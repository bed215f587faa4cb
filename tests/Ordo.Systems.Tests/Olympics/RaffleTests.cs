using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Olympics;

public sealed class RaffleTests
{
    [Fact]
    public void Every_100th_request_enters_exactly_one_draw()
    {
        var raffle = Raffle.Empty.AddRequests(250, index => new LamportTimestamp(index + 1, 0));
        Assert.Equal([100L, 200], raffle.Entries.Select(entry => entry.Time));

        raffle = raffle
            .RemoveEntriesThrough(raffle.Entries[^1])
            .AddRequests(50, index => new LamportTimestamp(index + 251, 1));
        Assert.Equal(new LamportTimestamp(300, 1), Assert.Single(raffle.Entries));
    }
}
