using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Hosting;

/// <summary>Background work follows the clock of its client, and not the clock of the application.</summary>
public sealed class ClientClockTests
{
    [Fact]
    public async Task Client_ignores_the_clock_of_the_application()
    {
        var services = new ServiceCollection().AddSingleton<TimeProvider>(new TestClock());
        services.AddOrdoClient(options => options.Endpoints.Add("127.0.0.1:1"));
        await using var provider = services.BuildServiceProvider();

        Assert.Same(ClientClock.Default, ClientClock.Of(provider.GetRequiredService<IOrdoClient>()));
    }

    [Fact]
    public async Task Leader_election_backs_off_on_the_clock_of_its_client()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        member.UnaryCallErrorSelector = method =>
            method == "CreateLease" ? FakeCluster.CreateRpcException(OrdoErrorCode.Forbidden) : null;
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<IOrdoClient>(harness.Client).AddOrdoLeaderService<IdleService>("job");
        using var host = builder.Build();
        await host.StartAsync();

        await Wait.UntilTrueAsync(() =>
            harness.Clock.PendingDelays.Any(delay => delay.TotalMilliseconds is >= 125 and <= 250)
        );
        member.UnaryCallErrorSelector = _ => null;
        harness.Clock.Advance(TimeSpan.FromMilliseconds(250));

        await Wait.UntilTrueAsync(() => !harness.Cluster.Leases.IsEmpty);
        await host.StopAsync();
    }

    [Fact]
    public async Task Tree_configuration_retries_on_the_clock_of_its_client()
    {
        var retryDelay = TimeSpan.FromSeconds(2);
        await using var harness = await ClientHarness.StartAsync();
        using var configuration = new ConfigurationManager();
        configuration.AddOrdoTree(harness.Client, "/settings", optional: true); // The fake member has no tree.

        await harness.Clock.AdvanceToTimerAsync(retryDelay);
        await harness.Clock.WaitForTimerAsync(retryDelay);
    }

    public sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
