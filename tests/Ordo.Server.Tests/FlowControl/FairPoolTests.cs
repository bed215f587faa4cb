using Ordo.Server.FlowControl;

namespace Ordo.Server.Tests.FlowControl;

public sealed class FairPoolTests
{
    private readonly FairPool _pool = new(capacity: 8000);

    [Fact]
    public void An_overload_of_one_owner_is_rejected_without_evictions()
    {
        var large = Fill("app", size: 1000);
        var small = Fill("app", size: 10);

        Assert.Equal((6, 100, 0L), (large.Count, small.Count, _pool.EvictionCount));
    }

    [Fact]
    public void Owners_who_come_late_get_their_share_from_the_largest_owner()
    {
        using var modest = _pool.Open("modest");
        modest.Add(100);
        var first = Fill("first", size: 10);

        var second = Fill("second", size: 10);

        Assert.Equal((690, 345), (first.Count, second.Count));
        Assert.Equal(245, first.Count(reservation => reservation.IsEvicted));
        Assert.DoesNotContain(second.Append(modest), reservation => reservation.IsEvicted);
    }

    [Fact]
    public void Many_small_reservations_cannot_evict_another_owners_larger_one()
    {
        using var victim = _pool.Open("victim");
        victim.Add(2000);

        var flood = Enumerable.Range(0, 700).Select(_ => _pool.Open("flood")).ToList();
        flood.ForEach(reservation => reservation.Add(10));

        Assert.False(victim.IsEvicted);
        Assert.Equal(flood[..100], flood.Where(reservation => reservation.IsEvicted));
    }

    [Fact]
    public void An_owner_cannot_grow_without_limit_while_its_evicted_holders_linger()
    {
        for (var i = 0; i < 10_000; i++)
        {
            var reservation = _pool.Open("flood");
            reservation.Add(10);
            if (reservation.IsEvicted)
            {
                reservation.Dispose();
            }
        }

        Assert.InRange(_pool.Held, 8000, 12_010);
    }

    [Fact]
    public async Task A_wait_ends_when_another_holder_releases_memory()
    {
        var clock = new TestClock();
        var holders = Fill("app", size: 1000);
        using var waiter = _pool.Open("app");
        var waiting = waiter.AddAsync(1000, clock, TestContext.Current.CancellationToken).AsTask();
        Assert.False(waiting.IsCompleted);

        holders.ForEach(holder => holder.Dispose());
        holders[0].Add(500);
        await clock.AdvanceToNextTimerAsync();
        await waiting;

        Assert.Equal(1000, _pool.Held);
    }

    private List<FairPool.Reservation> Fill(string owner, long size) =>
        [.. Enumerable.Range(0, 10_000).Select(_ => _pool.Open(owner)).TakeWhile(item => item.TryAdd(size))];
}
