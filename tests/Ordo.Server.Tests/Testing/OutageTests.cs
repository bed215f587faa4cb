using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client;

namespace Ordo.Testing.Tests;

/// <summary>Tests what calls, watches and locks do while the in-memory member is unavailable.</summary>
[Kind(TestKind.RealTime)]
public sealed class OutageTests : IAsyncLifetime
{
    private static readonly LockOptions LongTtl = new() { Ttl = TimeSpan.FromHours(1) };

    private OrdoTestMember _member = null!;

    private static CancellationToken TestToken => TestContext.Current.CancellationToken;

    private IOrdoClient Client => _member.Client;

    public async ValueTask InitializeAsync() =>
        _member = await OrdoTestMember.StartAsync(new() { Timeout = TimeSpan.FromMinutes(10) });

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task Calls_fail_before_their_timeout_have_no_effect_and_work_again_afterward()
    {
        var orders = Client.GetSequence("orders");
        var scores = Client.GetTopic("scores");
        var job = Client.GetLock("job", LongTtl);

        // The first outage comes before the client has connected, and the others break its connection.
        for (var round = 1; round <= 3; round++)
        {
            _member.IsAvailable = false;
            await AssertUnavailableAsync(orders.NextAsync(TestToken).AsTask());
            await AssertUnavailableAsync(orders.DeleteAsync(TestToken));
            await AssertUnavailableAsync(orders.GetAsync(ReadLevel.Local, TestToken));
            await AssertUnavailableAsync(scores.PublishAsync("lost", cancellationToken: TestToken).AsTask());
            await AssertUnavailableAsync(job.AcquireAsync(TestToken));

            _member.IsAvailable = true;
            Assert.Equal(round, await orders.NextAsync(TestToken));
            Assert.Equal(round, await scores.PublishAsync("kept", cancellationToken: TestToken));
            await using var held = await job.AcquireAsync(TestToken);
        }
    }

    [Fact]
    public async Task Watch_continues_after_the_outage()
    {
        var scores = Client.GetTopic("scores");
        await scores.PublishAsync("1:0", cancellationToken: TestToken);
        await using var messages = scores.WatchAsync(cancellationToken: TestToken).GetAsyncEnumerator(TestToken);
        Assert.True(await messages.MoveNextAsync());
        await using var held = await Client
            .GetLock("job", new() { Ttl = TimeSpan.FromSeconds(1) })
            .AcquireAsync(TestToken);

        _member.IsAvailable = false;
        var next = messages.MoveNextAsync().AsTask();
        await Eventually.TrueAsync("the outage has lasted a TTL", () => held.Lost.IsCancellationRequested);
        _member.IsAvailable = true;

        await scores.PublishAsync("1:1", cancellationToken: TestToken);
        Assert.True(await next);
        Assert.Equal((2, "1:1"), (messages.Current.Offset, messages.Current.Text));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Holder_and_waiter_survive_a_short_outage_or_a_restart(bool restarts)
    {
        var job = Client.GetLock("job", LongTtl);
        var held = await job.AcquireAsync(TestToken);
        var waiter = job.AcquireAsync(TestToken);
        await Eventually.TrueAsync("a waiter", async () =>
            (await job.GetAsync(cancellationToken: TestToken)).WaiterCount == 1
        );

        if (restarts)
        {
            await _member.RestartAsync();
        }
        else
        {
            _member.IsAvailable = false;
            await Eventually.TrueAsync("the client is disconnected", () =>
                ((OrdoClient)Client).ConnectionManager.CurrentConnection is null
            );
            _member.IsAvailable = true;
        }

        Assert.Equal(held.Token, Assert.Single((await job.GetAsync(cancellationToken: TestToken)).Holders).Token);
        Assert.True(held.IsHeld);
        await held.DisposeAsync();
        await using var next = await waiter.WaitAsync(Eventually.DefaultTimeout, TestToken);
        Assert.True(next.Token > held.Token);
    }

    [Fact]
    public async Task Lock_is_lost_if_the_outage_outlasts_its_lease()
    {
        await using var held = await Client
            .GetLock("job", new() { Ttl = TimeSpan.FromSeconds(1) })
            .AcquireAsync(TestToken);

        _member.IsAvailable = false;
        await Eventually.TrueAsync("the lock is lost", () => held.Lost.IsCancellationRequested);
        _member.IsAvailable = true;

        await using var next = await Client.GetLock("job", LongTtl).AcquireAsync(TestToken);
        Assert.True(next.Token > held.Token);
    }

    [Fact]
    public async Task Lock_that_is_released_during_the_outage_stays_taken()
    {
        var job = Client.GetLock("job", LongTtl);
        var held = await job.AcquireAsync(TestToken);

        _member.IsAvailable = false;
        await held.DisposeAsync().AsTask().WaitAsync(Eventually.DefaultTimeout, TestToken);
        _member.IsAvailable = true;

        Assert.Equal(1, (await job.GetAsync(cancellationToken: TestToken)).HolderCount);
    }

    [Fact]
    public async Task Application_starts_and_stops_during_an_outage()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.UseOrdoInMemory();
        using var host = builder.Build();
        var availability = host.Services.GetRequiredService<OrdoTestAvailability>();
        var orders = host.Services.GetRequiredService<IOrdoClient>().GetSequence("orders");

        availability.IsAvailable = false;
        await host.StartAsync(TestToken);
        await AssertUnavailableAsync(orders.NextAsync(TestToken).AsTask());

        availability.IsAvailable = true;
        Assert.Equal(1, await orders.NextAsync(TestToken));

        availability.IsAvailable = false;
        await host.StopAsync(TestToken);
    }

    [Fact]
    public async Task Each_keyed_client_gets_a_member_with_its_own_declarations_and_outages()
    {
        using var cluster = new TcpListener(IPAddress.Loopback, 0);
        cluster.Start();
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder
            .Services.AddKeyedOrdoClient("eu", options => options.Endpoints = [$"{cluster.LocalEndpoint}"])
            .AddKeyedOrdoClient("us", options => options.Endpoints = [$"{cluster.LocalEndpoint}"])
            .AddOrdoSequence("orders", new() { Start = 50 }, serviceKey: "eu")
            .UseOrdoInMemory();
        using var host = builder.Build();
        await host.StartAsync(TestToken);

        Assert.Equal(50, await NextAsync("eu"));
        host.Services.GetRequiredKeyedService<OrdoTestMember>("eu").IsAvailable = false;
        await AssertUnavailableAsync(NextAsync("eu"));
        Assert.Equal(1, await NextAsync("us"));
        Assert.False(cluster.Pending());
        await host.StopAsync(TestToken);

        Task<long> NextAsync(string key) =>
            host.Services.GetRequiredKeyedService<IOrdoClient>(key).GetSequence("orders").NextAsync(TestToken).AsTask();
    }

    private static Task<OrdoUnavailableException> AssertUnavailableAsync(Task call) =>
        Assert.ThrowsAsync<OrdoUnavailableException>(() => call.WaitAsync(Eventually.DefaultTimeout, TestToken));
}
