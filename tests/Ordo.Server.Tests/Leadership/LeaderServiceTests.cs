using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server.Tests.Embedded;
using Ordo.Testing;

namespace Ordo.Server.Tests.Leadership;

/// <summary>Tests <c>AddOrdoLeaderService</c>.</summary>
[Kind(TestKind.RealTime)]
public sealed class LeaderServiceTests : IAsyncLifetime
{
    private readonly Inbox<Job> _jobs = new();
    private LeadershipHarness _harness = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _harness = await LeadershipHarness.StartAsync();

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Fact]
    public async Task Shutdown_hands_over_only_after_the_service_has_stopped()
    {
        var host = await _harness.StartHostAsync(AddJob);
        var first = await _jobs.NextAsync();
        var cleanup = new TaskCompletionSource();
        first.Cleanup = cleanup.Task;
        await _harness.StartHostAsync(AddJob);
        await _harness.WaitForStandbyAsync("job");

        var stopping = host.StopAsync(TestToken);
        await Eventually.TrueAsync("the service is canceled", () => first.IsEnding);
        await _harness.Client.GetSequence("ids").WithFence(first.Held.Fence).NextAsync(TestToken);
        Assert.True(_jobs.IsEmpty);
        cleanup.SetResult();
        await stopping;

        Assert.True((await _jobs.NextAsync()).Held.Token > first.Held.Token);
        Assert.True(first.WasDisposedUnderLock);
    }

    [Fact]
    public async Task Service_that_returns_keeps_the_lock_until_shutdown()
    {
        var host = await _harness.StartHostAsync(AddJob);
        var job = await _jobs.NextAsync();
        job.Outcome.SetResult();
        await Eventually.TrueAsync("the service returns", () => job.ExecuteTask is { IsCompleted: true });

        await _harness.StartHostAsync(AddJob);
        await _harness.WaitForStandbyAsync("job");
        Assert.True(job.Held.IsHeld);
        Assert.True(_jobs.IsEmpty);

        await host.StopAsync(TestToken);
        await _jobs.NextAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Service_that_throws_is_logged_and_replaced(bool throwsCancellation)
    {
        await _harness.StartHostAsync(AddJob);
        var first = await _jobs.NextAsync();

        first.Outcome.SetException(throwsCancellation ? new OperationCanceledException() : new IOException());

        var second = await _jobs.NextAsync();
        Assert.NotSame(first, second);
        Assert.True(second.Held.Token > first.Held.Token);
        await _harness.WaitForLogAsync("Failed as the leader of job");
    }

    [Fact]
    public async Task Lost_lock_cancels_the_service_and_starts_a_new_term()
    {
        await _harness.StartHostAsync(AddJob);
        var first = await _jobs.NextAsync();

        await _harness.Member.LoseLeaseAsync(first.Held.LeaseId);

        Assert.True((await _jobs.NextAsync()).Held.Token > first.Held.Token);
        Assert.True(first.IsEnding);
        await _harness.WaitForLogAsync("Lost the leadership of job");
    }

    [Fact]
    public async Task Host_starts_during_an_outage_and_leads_afterward()
    {
        _harness.Member.IsAvailable = false;
        await _harness.StartHostAsync(AddJob);
        await _harness.WaitForLogAsync("Failed to acquire the lock job");

        _harness.Member.IsAvailable = true;

        Assert.True((await _jobs.NextAsync()).Held.IsHeld);
    }

    [Fact]
    public async Task Standby_leaves_the_queue_when_it_stops()
    {
        var jobLock = _harness.Client.GetLock("job", LeadershipHarness.LongLock);
        await using var held = await jobLock.AcquireAsync(TestToken);
        var standby = await _harness.StartHostAsync(AddJob);
        await _harness.WaitForStandbyAsync("job");

        await standby.StopAsync(TestToken);

        await Eventually.TrueAsync("nobody waits", async () =>
            (await jobLock.GetAsync(cancellationToken: TestToken)).WaiterCount == 0
        );
    }

    [Fact]
    public async Task Each_registration_gets_its_own_lock()
    {
        await _harness.StartHostAsync(services =>
            AddJob(services.AddOrdoLeaderService<Job>("other", LeadershipHarness.LongLock))
        );

        Job[] jobs = [await _jobs.NextAsync(), await _jobs.NextAsync()];

        Assert.Equal(["job", "other"], jobs.Select(job => job.Held.Fence.LockName).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Service_key_selects_the_cluster_of_the_lock()
    {
        await using var other = await LeadershipHarness.StartAsync();
        await other.StartHostAsync(services =>
            AddJob(
                services
                    .AddKeyedSingleton("keyed", _harness.Client)
                    .AddOrdoLeaderService<Job>("job", LeadershipHarness.LongLock, serviceKey: "keyed")
            )
        );

        // Both hold a lock with the same name, which is possible only in different clusters.
        Job[] jobs = [await _jobs.NextAsync(), await _jobs.NextAsync()];
        Assert.All(jobs, job => Assert.True(job.Held.IsHeld));
        Assert.Single((await _harness.Client.GetLock("job").GetAsync(cancellationToken: TestToken)).Holders);
    }

    [Fact]
    public async Task Lock_is_released_before_an_embedded_member_stops()
    {
        await using var embedded = new EmbeddedHostHarness();
        var host = await embedded.StartHostAsync(configureServices: AddJob);
        var first = await _jobs.NextAsync();

        await host.StopAsync(TestToken);
        await ((IAsyncDisposable)host).DisposeAsync();
        var restarted = await embedded.StartHostAsync(configureServices: AddJob);

        Assert.True((await _jobs.NextAsync()).Held.Token > first.Held.Token);
        await restarted.StopAsync(TestToken);
    }

    [Fact]
    public void Invalid_and_duplicate_registrations_are_rejected()
    {
        var services = new ServiceCollection().AddOrdoLeaderService<Job>("job");

        Assert.Throws<InvalidOperationException>(() => services.AddOrdoLeaderService<Job>("job"));
        Assert.Throws<ArgumentException>(() => services.AddOrdoLeaderService<Job>("two words"));
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            services.AddOrdoLeaderService<Job>("other", new() { MaxHolders = 0 })
        );
    }

    [Fact]
    public async Task Host_does_not_start_if_the_service_would_also_run_without_the_lock()
    {
        var runs = new Inbox<Worker>();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            _harness.StartHostAsync(services =>
                services.AddSingleton(runs).AddHostedService<Worker>().AddOrdoLeaderService<Worker>("job")
            )
        );

        Assert.Contains("Remove its AddHostedService", error.Message, StringComparison.Ordinal);
        Assert.True(runs.IsEmpty);
    }

    private void AddJob(IServiceCollection services) =>
        services.AddSingleton(_jobs).AddOrdoLeaderService<Job>("job", LeadershipHarness.LongLock);

    private sealed class Worker(Inbox<Worker> runs) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken)
        {
            runs.Add(this);
            return Task.CompletedTask;
        }
    }

    /// <summary>Runs until it is canceled or the test sets its outcome.</summary>
    private sealed class Job(Inbox<Job> jobs, IHeldLock held) : BackgroundService
    {
        public IHeldLock Held => held;

        public TaskCompletionSource Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Cleanup { get; set; } = Task.CompletedTask;

        public bool IsEnding { get; private set; }

        public bool WasDisposedUnderLock { get; private set; }

        public override void Dispose()
        {
            WasDisposedUnderLock = held.IsHeld;
            base.Dispose();
        }

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            jobs.Add(this);
            try
            {
                await Outcome.Task.WaitAsync(stoppingToken);
            }
            finally
            {
                IsEnding = true;
                await Cleanup;
            }
        }
    }
}
