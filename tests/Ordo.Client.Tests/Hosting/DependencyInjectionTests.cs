using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Hosting;

/// <summary>Tests the client's integration with the .NET Generic Host.</summary>
public sealed class DependencyInjectionTests
{
    [Fact]
    [Kind(TestKind.RealTime)] // The registered client uses the system clock.
    public async Task AddOrdoClient_binds_the_Ordo_configuration_section()
    {
        await using var harness = await ClientHarness.StartAsync();
        using var host = BuildHost(
            services => services.AddOrdoClient(),
            ("Ordo:Endpoints:0", harness.FakeMembers[0].Address),
            ("Ordo:Timeout", "1m")
        );
        await host.StartAsync(TestContext.Current.CancellationToken);
        var client = host.Services.GetRequiredService<IOrdoClient>();
        Assert.Equal(1, await client.GetSequence("orders").NextAsync());
        Assert.Same(client, host.Services.GetRequiredService<IOrdoClient>());
        Assert.Equal(
            TimeSpan.FromMinutes(1),
            host.Services.GetRequiredService<IOptions<OrdoClientOptions>>().Value.Timeout
        );
    }

    [Fact]
    [Kind(TestKind.RealTime)] // The registered client uses the system clock.
    public async Task Keyed_clients_connect_to_separate_clusters()
    {
        await using var eu = await ClientHarness.StartAsync();
        await using var us = await ClientHarness.StartAsync();
        using var host = BuildHost(
            services =>
                services
                    .AddKeyedOrdoClient("eu")
                    .AddKeyedOrdoClient("us", options => options.Endpoints.Add(us.FakeMembers[0].Address)),
            ("Ordo:eu:Endpoints:0", eu.FakeMembers[0].Address)
        );
        await host.StartAsync(TestContext.Current.CancellationToken);
        await host.Services.GetRequiredKeyedService<IOrdoClient>("eu").GetSequence("orders").NextRangeAsync(3);
        await host.Services.GetRequiredKeyedService<IOrdoClient>("us").GetSequence("orders").NextRangeAsync(5);
        Assert.Equal((3, 5), (eu.Cluster.GetIssuedIdCount("orders"), us.Cluster.GetIssuedIdCount("orders")));
    }

    [Theory]
    [InlineData(
        "Ordo:Endpoints:0",
        "nowhere",
        "Ordo:Endpoints contains the invalid address 'nowhere'. Use host:port, http://host:port or https://host:port."
    )]
    [InlineData(
        "Ordo:Timeout",
        "00:00:00",
        "Ordo:Timeout is 00:00:00, which is out of range. Use 00:00:00.0100000 to 00:10:00."
    )]
    [InlineData(
        "Ordo:StallTimeout",
        "1.00:00:00",
        "Ordo:StallTimeout is 1.00:00:00, which is out of range. Use 00:00:00.1000000 to 00:10:00."
    )]
    [InlineData("Ordo:Timeout", "5", "Ordo:Timeout is '5'. Use a duration such as 500ms, 30s or 5m.")]
    public async Task Invalid_options_fail_host_startup(string key, string value, string expectedError)
    {
        using var host = BuildHost(services => services.AddOrdoClient(), (key, value));
        var failure = await Assert.ThrowsAsync<OptionsValidationException>(() =>
            host.StartAsync(TestContext.Current.CancellationToken)
        );
        Assert.Equal([expectedError], failure.Failures);
    }

    [Fact]
    public void Client_constructor_validates_options() =>
        Assert.Throws<ArgumentException>(() => new OrdoClient(new OrdoClientOptions { Endpoints = ["x"] }));

    [Fact]
    public async Task Health_check_reports_the_leader_or_the_error()
    {
        await using var harness = await ClientHarness.StartAsync(configure: options =>
            options.MaxBackoff = TimeSpan.FromSeconds(2)
        );
        using var host = BuildHost(services =>
            services.AddSingleton<IOrdoClient>(harness.Client).AddHealthChecks().AddOrdo()
        );
        var health = host.Services.GetRequiredService<HealthCheckService>();
        var healthy = await health.CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, healthy.Status);
        Assert.Equal("Connected to member 1. The leader is member 1.", healthy.Entries["ordo"].Description);
        await harness.FakeMembers[0].StopAsync();
        var unhealthy = await harness.Client.SkipBackoffsAsync(health.CheckHealthAsync());
        Assert.Equal(HealthStatus.Unhealthy, unhealthy.Status);
        Assert.IsType<OrdoUnavailableException>(unhealthy.Entries["ordo"].Exception);
        Assert.True(harness.Clock.Elapsed < ClientHarness.LongTimeout);
    }

    [Fact]
    public async Task Calls_emit_metrics_and_traces()
    {
        await using var harness = await ClientHarness.StartAsync();
        var ids = 0L;
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument is { Meter.Name: OrdoClientTelemetry.Name, Name: "ordo.client.ids" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        meters.SetMeasurementEventCallback<long>((_, count, _, _) => Interlocked.Add(ref ids, count));
        meters.Start();
        var activities = new System.Collections.Concurrent.ConcurrentQueue<Activity>();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == OrdoClientTelemetry.Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = activities.Enqueue,
        };
        ActivitySource.AddActivityListener(traces);
        var name = $"traced-{Guid.NewGuid()}";
        Assert.Equal(new IdRange(1, 4), await harness.Client.GetSequence(name).NextRangeAsync(4));
        await Assert.ThrowsAsync<OrdoRejectedException>(async () =>
            await harness.Client.GetSequence(name + "x", mustExist: true).NextAsync()
        );
        Assert.True(Interlocked.Read(ref ids) >= 4);
        var ownActivities = activities
            .Where(activity => $"{activity.GetTagItem("ordo.sequence")}".StartsWith(name, StringComparison.Ordinal))
            .ToList();
        Assert.Equal(
            [ActivityStatusCode.Unset, ActivityStatusCode.Error],
            ownActivities.Select(activity => activity.Status)
        );
        Assert.Equal("ordo.next", ownActivities[0].OperationName);
    }

    private static IHost BuildHost(Action<IServiceCollection> configure, params (string Key, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(
            settings.Select(setting => KeyValuePair.Create(setting.Key, (string?)setting.Value))
        );
        configure(builder.Services);
        return builder.Build();
    }
}
