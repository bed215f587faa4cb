using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Ordo.Client;
using Ordo.Server.Tests.Embedded;
using Ordo.Server.Tests.Hosting;
using Ordo.Testing;

namespace Ordo.Server.Tests.Topics;

/// <summary>Tests how a replica affects the startup and health of its application.</summary>
[Kind(TestKind.RealTime)]
public sealed class ReplicaHostingTests
{
    private static readonly ReplicaOptions InfiniteStartTimeoutOptions = new()
    {
        StartTimeout = Timeout.InfiniteTimeSpan,
    };

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_stuck_replica_fails_every_health_check_until_the_command_is_skipped()
    {
        await using var programs = new EmbeddedHostHarness();
        var host = await programs.StartHostAsync(configureServices: services =>
            services
                .AddOrdoReplica<Tally>("tally", InfiniteStartTimeoutOptions)
                .AddHealthChecks()
                .AddOrdo()
                .AddOrdoMember()
        );
        var tally = host.Services.GetRequiredService<IReplica<Tally>>();
        await WaitForHealthStatusAsync(host, HealthStatus.Healthy);

        await Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => tally.SubmitAsync(-1, TestCancellationToken));
        var report = await CheckHealthAsync(host);
        Assert.Equal(["ordo", "ordo-member", "ordo-replica-tally"], report.Entries.Keys.Order(StringComparer.Ordinal));
        Assert.All(report.Entries.Values, entry => Assert.Equal(HealthStatus.Unhealthy, entry.Status));
        Assert.Contains("offset 1", report.Entries["ordo-replica-tally"].Description, StringComparison.Ordinal);

        await tally.Topic.SkipAsync(1, TestCancellationToken);
        await WaitForHealthStatusAsync(host, HealthStatus.Healthy);
    }

    [Fact]
    public async Task A_replica_that_cannot_checkpoint_degrades_the_health_check_of_its_client()
    {
        await using var programs = new EmbeddedHostHarness();
        var host = await programs.StartHostAsync(configureServices: services => services.AddHealthChecks().AddOrdo());
        var topic = EmbeddedHostHarness.GetOrdoClient(host).GetTopic("tally");
        var options = new ReplicaOptions { CheckpointInterval = 1 };
        await using (var tally = await topic.JoinAsync(new Tally.LossySerializer(), options, TestCancellationToken))
        {
            await tally.SubmitAsync(1, TestCancellationToken);
            await WaitForHealthStatusAsync(host, HealthStatus.Degraded);
            Assert.Contains(
                "Tally._sum",
                (await CheckHealthAsync(host)).Entries["ordo"].Description,
                StringComparison.Ordinal
            );
        }

        await WaitForHealthStatusAsync(host, HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_host_starts_without_a_cluster_and_the_replica_joins_later()
    {
        await using var cluster = new TestCluster(1);
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder
            .Services.AddOrdoClient(options =>
                options.Endpoints.Add($"127.0.0.1:{cluster.MemberConfigEntries[0].ApiPort}")
            )
            .AddOrdoReplica<Tally>("tally", new ReplicaOptions { StartTimeout = TimeSpan.FromMilliseconds(10) })
            .AddHealthChecks();
        using var host = builder.Build();
        await host.StartAsync(TestCancellationToken).WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);

        var tally = host.Services.GetRequiredService<IReplica<Tally>>();
        Assert.Equal(HealthStatus.Unhealthy, (await CheckHealthAsync(host)).Status);
        Assert.Throws<OrdoUnavailableException>(() => tally.Read(state => state.Sum));
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => tally.SubmitAsync(1, TestCancellationToken));

        await cluster.StartMemberAsync(1);
        await WaitForHealthStatusAsync(host, HealthStatus.Healthy);
        Assert.Equal(2, await tally.SubmitAsync(2, TestCancellationToken));
        await host.StopAsync(TestCancellationToken);
    }

    [Fact]
    public async Task Each_service_key_has_its_own_replica_and_health_check()
    {
        await using var other = await OrdoTestMember.StartAsync();
        await using var programs = new EmbeddedHostHarness();
        var host = await programs.StartHostAsync(configureServices: services =>
            services
                .AddKeyedSingleton("other", other.Client)
                .AddOrdoReplica<Tally>("tally", InfiniteStartTimeoutOptions)
                .AddOrdoReplica<Tally>("tally", InfiniteStartTimeoutOptions, serviceKey: "other")
                .AddHealthChecks()
        );
        var unkeyed = host.Services.GetRequiredService<IReplica<Tally>>();
        var keyed = host.Services.GetRequiredKeyedService<IReplica<Tally>>("other");

        Assert.Equal(1, await unkeyed.SubmitAsync(1, TestCancellationToken));
        Assert.Equal(10, await keyed.SubmitAsync(10, TestCancellationToken));

        var page = await other.Client.GetTopic("tally").ReadAsync(cancellationToken: TestCancellationToken);
        Assert.Equal("10", Assert.Single(page.Messages).Text);
        Assert.Equal(
            ["ordo-replica-other-tally", "ordo-replica-tally"],
            (await CheckHealthAsync(host)).Entries.Keys.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_state_that_cannot_be_saved_fails_the_start()
    {
        await using var programs = new EmbeddedHostHarness();
        var failure = await Assert.ThrowsAsync<ArgumentException>(() =>
            programs.StartHostAsync(configureServices: services =>
                services.AddOrdoReplica<StateWithCallback>("callback")
            )
        );
        Assert.Contains("$.OnChange", failure.Message, StringComparison.OrdinalIgnoreCase);
    }

    private static Task<HealthReport> CheckHealthAsync(IHost host) =>
        host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(TestCancellationToken);

    private static Task WaitForHealthStatusAsync(IHost host, HealthStatus status) =>
        Eventually.TrueAsync($"the application is {status}", async () =>
            (await CheckHealthAsync(host)).Status == status
        );

    private sealed class StateWithCallback : IReplicatedState<int, int>
    {
        public Action OnChange { get; set; } = () => { };

        public int Apply(int command) => command;
    }
}
