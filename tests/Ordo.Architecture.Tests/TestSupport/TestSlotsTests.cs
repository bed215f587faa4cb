namespace Ordo.Architecture.Tests.TestSupport;

/// <summary>
/// A free slot is acquired synchronously. An incomplete task therefore shows at once that the caller has to wait.
/// </summary>
public sealed class TestSlotsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(TestKind.Deterministic, TestKind.RealTime)]
    [InlineData(TestKind.Deterministic, TestKind.Exclusive)]
    [InlineData(TestKind.RealTime, TestKind.Deterministic)]
    [InlineData(TestKind.RealTime, TestKind.Exclusive)]
    [InlineData(TestKind.Exclusive, TestKind.Deterministic)]
    [InlineData(TestKind.Exclusive, TestKind.RealTime)]
    [InlineData(TestKind.Exclusive, TestKind.Exclusive)]
    public async Task Test_waits_until_a_conflicting_test_has_ended(TestKind runningKind, TestKind waitingKind)
    {
        using var running = await AcquireAtOnceAsync(runningKind);

        var waiting = AcquireAsync(waitingKind);
        Assert.False(waiting.IsCompleted);

        running.Dispose();
        using var acquired = await waiting;
    }

    [Fact]
    public async Task Deterministic_tests_are_not_limited_by_the_slot_count()
    {
        using var first = await AcquireAtOnceAsync(TestKind.Deterministic);
        using var second = await AcquireAtOnceAsync(TestKind.Deterministic);
        using var third = await AcquireAtOnceAsync(TestKind.Deterministic);
    }

    [Fact]
    public async Task Real_time_tests_are_limited_by_the_slot_count()
    {
        using var first = await AcquireAtOnceAsync(TestKind.RealTime);
        using var second = await AcquireAtOnceAsync(TestKind.RealTime);

        var third = AcquireAsync(TestKind.RealTime);
        Assert.False(third.IsCompleted);

        second.Dispose();
        using var acquired = await third;
    }

    [Theory]
    [InlineData(TestKind.RealTime, TestKind.Deterministic)]
    [InlineData(TestKind.RealTime, TestKind.Exclusive)]
    [InlineData(TestKind.Deterministic, TestKind.Exclusive)]
    public async Task Test_that_waits_for_all_slots_is_not_overtaken(TestKind runningKind, TestKind waitingKind)
    {
        using var running = await AcquireAtOnceAsync(runningKind);
        var waiting = AcquireAsync(waitingKind);

        var later = AcquireAsync(runningKind);
        Assert.False(later.IsCompleted);

        running.Dispose();
        using (await waiting)
        {
            Assert.False(later.IsCompleted);
        }

        using var acquired = await later;
    }

    [Fact]
    public async Task Canceled_wait_frees_the_slots_that_it_has_acquired()
    {
        using var first = await AcquireAtOnceAsync(TestKind.RealTime);
        using var second = await AcquireAtOnceAsync(TestKind.RealTime);
        first.Dispose();
        using var cancellation = new CancellationTokenSource();
        var holdingFirstSlot = OpenSlots().AcquireAsync(TestKind.Exclusive, cancellation.Token);

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => holdingFirstSlot);
        using var acquired = await AcquireAtOnceAsync(TestKind.RealTime);
    }

    /// <summary>Each caller has its own instance, as each test program does.</summary>
    private TestSlots OpenSlots() => new(_folder["slots"], count: 2);

    private Task<IDisposable> AcquireAsync(TestKind kind) =>
        OpenSlots().AcquireAsync(kind, TestContext.Current.CancellationToken);

    private Task<IDisposable> AcquireAtOnceAsync(TestKind kind)
    {
        var acquisition = AcquireAsync(kind);
        Assert.True(acquisition.IsCompleted, $"A test of the kind {kind} has to wait.");
        return acquisition;
    }
}
