using Ordo.Client;

namespace Ordo.Testing.Tests;

/// <summary>The in-memory test member behaves like a server, but needs no files or ports.</summary>
[Kind(TestKind.RealTime)]
public sealed class OrdoTestMemberTests : IAsyncLifetime
{
    private OrdoTestMember _member = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private ISequence OrdersSequence => _member.Client.GetSequence("orders");

    public async ValueTask InitializeAsync() => _member = await OrdoTestMember.StartAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Each_instance_issues_its_own_consecutive_IDs()
    {
        await using var other = await OrdoTestMember.StartAsync();
        Assert.Equal(1, await OrdersSequence.NextAsync(TestCancellationToken));
        Assert.Equal(new IdRange(2, 4), await OrdersSequence.NextRangeAsync(3, TestCancellationToken));
        Assert.Equal(1, await other.Client.GetSequence("orders").NextAsync(TestCancellationToken));
        Assert.Equal(4, (await OrdersSequence.GetAsync(cancellationToken: TestCancellationToken))!.LastId);
    }

    [Fact]
    public async Task Repeated_starts_leave_no_files()
    {
        var before = Directory.GetFileSystemEntries(AppContext.BaseDirectory).Length;
        for (var start = 0; start < TestRun.ChooseCount(usual: 10, exhaustive: 100); start++)
        {
            await using var fresh = await OrdoTestMember.StartAsync();
            Assert.Equal(1, await fresh.Client.GetSequence("orders").NextAsync(TestCancellationToken));
        }

        Assert.Equal(before, Directory.GetFileSystemEntries(AppContext.BaseDirectory).Length);
    }

    [Fact]
    public async Task Idempotency_keys_expire_only_when_time_is_advanced()
    {
        await OrdersSequence.CreateAsync(new() { KeyRetention = TimeSpan.FromHours(1) }, TestCancellationToken);
        var issued = await OrdersSequence.NextRangeAsync(1, "k", TestCancellationToken);
        Assert.Equal(OrdoTestOptions.DefaultStartTime + TimeSpan.FromHours(1), issued.KeyRetentionEndsAt);
        _member.AdvanceTime(TimeSpan.FromHours(1) - TimeSpan.FromMilliseconds(1));
        var retried = await OrdersSequence.NextRangeAsync(1, "k", TestCancellationToken);
        Assert.Equal(
            (issued, true, issued.KeyRetentionEndsAt),
            (retried, retried.Replayed, retried.KeyRetentionEndsAt)
        );
        _member.AdvanceTime(TimeSpan.FromMilliseconds(1));
        Assert.Equal(2, await OrdersSequence.NextAsync("k", TestCancellationToken));
    }

    [Fact]
    public async Task Custom_TimeProvider_replaces_the_built_in_clock()
    {
        var clock = new TestClock(new DateTimeOffset(2031, 5, 1, 12, 0, 0, TimeSpan.Zero));
        await using var ordo = await OrdoTestMember.StartAsync(new OrdoTestOptions { TimeProvider = clock });
        Assert.Equal(
            clock.GetUtcNow().AddDays(7),
            (await ordo.Client.GetSequence("a").NextRangeAsync(1, "k", TestCancellationToken)).KeyRetentionEndsAt
        );
        Assert.Throws<InvalidOperationException>(() => ordo.AdvanceTime(TimeSpan.Zero));
        Assert.Throws<ArgumentOutOfRangeException>(() => _member.AdvanceTime(TimeSpan.FromTicks(-1)));
    }

    [Fact]
    public async Task Acknowledged_IDs_survive_a_restart()
    {
        Assert.Equal(1, await OrdersSequence.NextAsync("k", TestCancellationToken));
        await _member.RestartAsync();
        Assert.Equal(1, await OrdersSequence.NextAsync("k", TestCancellationToken));
        Assert.Equal(2, await OrdersSequence.NextAsync(TestCancellationToken));
    }

    [Fact]
    public async Task Calls_in_flight_during_a_restart_take_effect_once()
    {
        Assert.Equal(1, await OrdersSequence.NextAsync(TestCancellationToken));
        var calls = Enumerable
            .Range(0, 500)
            .Select(_ => OrdersSequence.NextAsync(TestCancellationToken).AsTask())
            .ToList();
        await _member.RestartAsync();
        Assert.Equal(Enumerable.Range(2, 500).Select(id => (long)id), (await Task.WhenAll(calls)).Order());
        Assert.Equal(502, await OrdersSequence.NextAsync(TestCancellationToken));
    }

    [Fact]
    public async Task Invalid_option_fails_at_start()
    {
        await Assert.ThrowsAsync<ArgumentException>(() =>
            OrdoTestMember.StartAsync(new OrdoTestOptions { Timeout = TimeSpan.Zero })
        );
    }

    [Fact]
    public async Task Disposal_also_disposes_the_client()
    {
        var disposed = await OrdoTestMember.StartAsync();
        await disposed.DisposeAsync();
        await Assert.ThrowsAsync<ObjectDisposedException>(async () =>
            await disposed.Client.GetSequence("orders").NextAsync(TestCancellationToken)
        );
    }
}
