using System.Net.NetworkInformation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.Client;
using Ordo.Server.Embedded;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Tests.Embedded;

/// <summary>Tests the defaults, ports, clustering and failures of an embedded member.</summary>
[Kind(TestKind.RealTime)]
public sealed class EmbeddedMemberTests : IAsyncDisposable
{
    private readonly EmbeddedHostHarness _embeddedHostHarness = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Issues_ids_with_default_settings_and_continues_after_a_restart()
    {
        var host = await _embeddedHostHarness.StartHostAsync();
        var orders = EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync(TestCancellationToken));
        Assert.Equal(new IdRange(2, 4), await orders.NextRangeAsync(3, TestCancellationToken));
        var keyedIds = await orders.NextRangeAsync(2, "order-1", TestCancellationToken);
        Assert.Equal((5, 6, false), (keyedIds.First, keyedIds.Last, keyedIds.Replayed));
        Assert.NotNull(keyedIds.KeyRetentionEndsAt);
        await host.StopAsync(TestCancellationToken);
        Assert.Contains(
            "stopping",
            (
                await Assert.ThrowsAsync<OrdoUnavailableException>(async () =>
                    await orders.NextAsync(TestCancellationToken)
                )
            ).Message,
            StringComparison.Ordinal
        );
        host.Dispose();

        var restartedHost = await _embeddedHostHarness.StartHostAsync();
        var restartedOrders = EmbeddedHostHarness.GetOrdoClient(restartedHost).GetSequence("orders");
        var retried = await restartedOrders.NextRangeAsync(2, "order-1", TestCancellationToken);
        Assert.Equal(
            (keyedIds, true, keyedIds.KeyRetentionEndsAt),
            (retried, retried.Replayed, retried.KeyRetentionEndsAt)
        );
        Assert.Equal(7, await restartedOrders.NextAsync(TestCancellationToken));
        var client = EmbeddedHostHarness.GetOrdoClient(restartedHost);
        Assert.Equal("", Assert.Single((await client.GetClusterAsync(TestCancellationToken)).Members).Address);
        Assert.True(Directory.Exists(Path.Combine(_embeddedHostHarness.GetContentRoot(), "ordo-data", "member-1")));
    }

    [Fact]
    public async Task Starts_before_and_stops_after_other_hosted_services()
    {
        var worker = new AllocateIdOnStartAndStopService();
        var host = await _embeddedHostHarness.StartHostAsync(configureServices: services =>
            services.AddHostedService(provider => worker.WithClient(provider.GetRequiredService<IOrdoClient>()))
        );
        await host.StopAsync(TestCancellationToken);
        Assert.Equal([1, 2], worker.AllocatedIds);
    }

    [Fact]
    public async Task Configured_API_port_serves_HTTP_until_the_host_stops()
    {
        var port = TestPortAllocator.AllocateTcp();
        var host = await _embeddedHostHarness.StartHostAsync(configure: options => options.ApiPort = port);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        var api = new TestApiClient(http);
        Assert.Equal(1, (int)(await api.PostAsync("/v1/sequences/orders/next")).BodyJson["first"]!);
        var client = EmbeddedHostHarness.GetOrdoClient(host);
        Assert.Equal(2, await client.GetSequence("orders").NextAsync(TestCancellationToken));
        Assert.Equal(
            $"127.0.0.1:{port}",
            Assert.Single((await client.GetClusterAsync(TestCancellationToken)).Members).Address
        );
        await host.StopAsync(TestCancellationToken);
        Assert.DoesNotContain(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), listener =>
            listener.Port == port
        );
    }

    [Fact]
    public async Task Three_hosts_form_a_cluster_that_survives_losing_its_leader()
    {
        var settings = CreateClusterSettings(3);
        var hosts = new List<IHost>();
        for (var id = 1; id <= 3; id++)
        {
            hosts.Add(
                await _embeddedHostHarness.StartHostAsync(new(settings) { ["Ordo:member"] = $"{id}" }, hostNumber: id)
            );
        }

        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(id, await NextIdAsync(hosts[id - 1]));
        }

        var leader = (await EmbeddedHostHarness.GetOrdoClient(hosts[0]).GetClusterAsync(TestCancellationToken))
            .Leader!
            .Value;
        await hosts[leader - 1].StopAsync(TestCancellationToken);
        var survivors = hosts.Where((_, index) => index != leader - 1).ToList();
        Assert.Equal(4, await NextIdAsync(survivors[0]));
        Assert.Equal(5, await NextIdAsync(survivors[1]));
    }

    [Fact]
    public async Task Calls_without_a_quorum_are_unavailable_and_report_the_reason_of_the_member()
    {
        var clock = new TestClock();
        var host = await _embeddedHostHarness.StartHostAsync(
            new(CreateClusterSettings(3)) { ["Ordo:member"] = "1", ["Ordo:timeout"] = "3s" },
            options => options.Clock = clock
        );
        var client = EmbeddedHostHarness.GetOrdoClient(host);
        var orders = client.GetSequence("orders");
        Task[] calls = [orders.NextAsync(TestCancellationToken).AsTask(), orders.DeleteAsync(TestCancellationToken)];
        foreach (var call in calls)
        {
            var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => clock.RunUntilAsync(call));
            Assert.Contains("cluster", failure.Message, StringComparison.Ordinal);
        }

        Assert.Null((await client.GetClusterAsync(TestCancellationToken)).Leader);
    }

    [Fact]
    public async Task Embedded_cluster_serves_remote_clients_through_its_only_API_port()
    {
        var (settings, port) = (CreateClusterSettings(3), TestPortAllocator.AllocateTcp());
        settings["Ordo:cluster:members:2:apiPort"] = $"{port}";
        for (var id = 1; id <= 3; id++)
        {
            await _embeddedHostHarness.StartHostAsync(new(settings) { ["Ordo:member"] = $"{id}" }, hostNumber: id);
        }

        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = [$"127.0.0.1:{port}"] });
        Assert.Equal(1, await client.GetSequence("orders").NextAsync(TestCancellationToken));
        Assert.Equal(
            ["", "", $"127.0.0.1:{port}"],
            (await client.GetClusterAsync(TestCancellationToken)).Members.Select(member => member.Address)
        );
    }

    [Fact]
    public async Task Port_in_use_fails_startup_and_releases_the_data_directory()
    {
        var port = TestPortAllocator.AllocateTcp();
        await _embeddedHostHarness.StartHostAsync(configure: options => options.ApiPort = port);
        var conflictingHost = _embeddedHostHarness.BuildHost(
            configure: options => options.ApiPort = port,
            hostNumber: 2
        );
        var failure = await Assert.ThrowsAsync<ServerStartException>(() =>
            conflictingHost.StartAsync(TestCancellationToken)
        );
        Assert.Equal(
            $"Port {port} of 127.0.0.1 is taken. Stop the process that uses it, or give member 1 another apiPort in its configuration.",
            failure.Message
        );
        conflictingHost.Dispose();
        Assert.Equal(1, await NextIdAsync(await _embeddedHostHarness.StartHostAsync(hostNumber: 2)));
    }

    [Fact]
    public async Task Conflicting_settings_and_a_taken_port_are_each_logged_once()
    {
        var port = TestPortAllocator.AllocateTcp();
        await _embeddedHostHarness.StartHostAsync(configure: options => options.ApiPort = port);
        var log = new RecordingLogger();
        var host = _embeddedHostHarness.BuildHost(
            new() { ["urls"] = $"http://localhost:{port}", ["ConnectionStrings:ordo"] = "ordo-1:7410" },
            options => options.ApiPort = port,
            hostNumber: 2,
            services => services.AddLogging(logging => logging.AddProvider(log))
        );

        await Assert.ThrowsAsync<ServerStartException>(() => host.StartAsync(TestCancellationToken));

        string[] messages = ["ConnectionStrings:ordo is set", $"Port {port} is both", "Hosting failed to start"];
        Assert.All(messages, message =>
            Assert.Single(log.GetMessages(LogLevel.Trace), line => line.Contains(message, StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Health_check_reports_whether_the_member_can_serve_requests()
    {
        var singleMemberHost = await _embeddedHostHarness.StartHostAsync(
            configure: options => options.Clock = new TestClock(),
            configureServices: services => services.AddHealthChecks().AddOrdoMember()
        );
        var health = singleMemberHost.Services.GetRequiredService<HealthCheckService>();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync(TestCancellationToken)).Status);
        await singleMemberHost.StopAsync(TestCancellationToken);
        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync(TestCancellationToken)).Status);

        var hostWithoutQuorum = await _embeddedHostHarness.StartHostAsync(
            new(CreateClusterSettings(3)) { ["Ordo:member"] = "1" },
            hostNumber: 2,
            configureServices: services =>
                services.AddHealthChecks().AddOrdoMember(failureStatus: HealthStatus.Degraded)
        );
        var report = await hostWithoutQuorum
            .Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(TestCancellationToken);
        Assert.Equal(HealthStatus.Degraded, report.Status);
        Assert.Contains("ordo cluster init", report.Entries["ordo-member"].Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fatal_member_error_stops_the_host_with_one_critical_log_line()
    {
        var (disk, log) = (new MemoryDisk(), new RecordingLogger());
        var host = await _embeddedHostHarness.StartHostAsync(configureServices: services =>
        {
            services.AddSingleton<MemberHostOpener>((options, loggers) => MemberHost.Open(options, loggers, disk));
            services.AddLogging(logging => logging.AddProvider(log));
        });
        var stopping = new TaskCompletionSource();
        host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(stopping.SetResult);
        var orders = EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync(TestCancellationToken));
        var exitCode = Environment.ExitCode;
        disk.InjectFlushFailure();

        // Two exceptions are possible. If the flush of this request fails, the client reports an unknown outcome. If an
        // earlier flush fails first, the client reports that the member is unavailable.
        var failure = await Assert.ThrowsAnyAsync<OrdoException>(async () =>
            await orders.NextAsync(TestCancellationToken)
        );
        Assert.True(failure is OrdoOutcomeUnknownException or OrdoUnavailableException, $"{failure}");
        await stopping.Task.WaitAsync(TestCancellationToken);
        var line = Assert.Single(log.GetMessages(LogLevel.Critical));
        Assert.Matches("^Stopping the application because member 1 failed: .*Injected: the flush.*$", line);
        Assert.Equal(1, Environment.ExitCode);
        Environment.ExitCode = exitCode;
        await host.StopAsync(TestCancellationToken);
    }

    [Fact]
    public async Task Warns_on_an_empty_data_directory_but_not_on_restart()
    {
        var directory = Path.Combine(_embeddedHostHarness.GetContentRoot(), "ordo-data", "member-1");
        Assert.StartsWith(
            $"{directory} holds no cluster. In the Development environment",
            Assert.Single(await RunHostAndGetWarningsAsync()),
            StringComparison.Ordinal
        );
        Assert.Empty(await RunHostAndGetWarningsAsync());
    }

    [Theory]
    [InlineData("Production", false)]
    [InlineData("Staging", true)]
    public async Task Uninitialized_single_member_fails_every_startup_outside_development(
        string environment,
        bool directoryExists
    )
    {
        _embeddedHostHarness.EnvironmentName = environment;
        var directory = Path.Combine(_embeddedHostHarness.GetContentRoot(), "ordo-data", "member-1");
        if (directoryExists)
        {
            Directory.CreateDirectory(directory);
        }

        for (var start = 0; start < 2; start++)
        {
            using var host = _embeddedHostHarness.BuildHost();
            var failure = await Assert.ThrowsAsync<ServerStartException>(() => host.StartAsync(TestCancellationToken));
            Assert.Contains(directory, failure.Message, StringComparison.Ordinal);
            Assert.Matches("Ordo:data.*new installation.*--ordo-init", failure.Message);
        }

        Assert.Equal(directoryExists, Directory.Exists(directory));
    }

    [Fact]
    public async Task Several_members_in_production_wait_for_initialization_through_one_API_port()
    {
        _embeddedHostHarness.EnvironmentName = Environments.Production;
        var (settings, port, log) = (CreateClusterSettings(2), TestPortAllocator.AllocateTcp(), new RecordingLogger());
        var first = await _embeddedHostHarness.StartHostAsync(
            new(settings) { ["Ordo:member"] = "1" },
            configureServices: services => services.AddLogging(logging => logging.AddProvider(log))
        );
        Assert.Contains(log.GetMessages(LogLevel.Trace), line =>
            line.Contains("Set Ordo:apiPort", StringComparison.Ordinal)
        );
        await _embeddedHostHarness.StartHostAsync(
            new(settings) { ["Ordo:member"] = "2", ["Ordo:apiPort"] = $"{port}" },
            hostNumber: 2
        );

        await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = [$"127.0.0.1:{port}"] });
        await client.Admin.InitializeClusterAsync(cancellationToken: TestCancellationToken);

        Assert.Equal(1, await NextIdAsync(first));
    }

    [Fact]
    public async Task Emptied_member_that_lists_only_itself_creates_no_second_cluster_in_development()
    {
        var settings = CreateClusterSettings(2);
        var first = await _embeddedHostHarness.StartHostAsync(new(settings) { ["Ordo:member"] = "1" });
        await _embeddedHostHarness.StartHostAsync(new(settings) { ["Ordo:member"] = "2" }, hostNumber: 2);
        await NextIdAsync(first);
        await first.StopAsync(TestCancellationToken);

        // The member listens so long that its old cluster contacts it first.
        var ownEntry = settings.Where(setting => setting.Key.Contains("members:0", StringComparison.Ordinal));
        var failure = await Assert.ThrowsAsync<ServerStartException>(() =>
            _embeddedHostHarness.StartHostAsync(
                new(ownEntry) { ["Ordo:cluster:discoveryPeriod"] = "1m" },
                hostNumber: 3
            )
        );

        Assert.Contains("existing cluster", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Errors_use_the_embedded_setting_names()
    {
        (await _embeddedHostHarness.StartHostAsync()).Dispose();
        var mismatchError = await Assert.ThrowsAsync<ServerStartException>(() =>
            _embeddedHostHarness.StartHostAsync(configure: options =>
                (options.MemberId, options.DataDirectory) = (2, "ordo-data/member-1")
            )
        );
        Assert.EndsWith(
            "is the directory of member 1, not of member 2. "
                + "Start the process with Ordo:member 1, or set Ordo:data to another directory.",
            mismatchError.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Unusable_data_directory_fails_startup_with_a_one_line_error()
    {
        await _embeddedHostHarness.StartHostAsync();
        var lockError = await Assert.ThrowsAsync<ServerStartException>(() => _embeddedHostHarness.StartHostAsync());
        Assert.DoesNotContain('\n', lockError.Message);

        var corruptionError = await Assert.ThrowsAsync<ServerStartException>(() =>
            _embeddedHostHarness.StartHostAsync(
                configure: options => (options.MemberId, options.DataDirectory) = (2, "ordo-data/other"),
                configureServices: services => services.AddSingleton<MemberHostOpener>(ThrowCorruptionError)
            )
        );
        Assert.Equal("Damaged.", corruptionError.Message);

        static MemberHost ThrowCorruptionError(OrdoMemberOptions options, ILoggerFactory loggers)
        {
            Assert.EndsWith(
                Path.Combine("program-1", "ordo-data", "other"),
                options.DataDirectory,
                StringComparison.Ordinal
            );
            throw new ServerStartException("Damaged.", new IOException());
        }
    }

    [Fact]
    public async Task Before_startup_id_requests_wait_and_cluster_status_is_unavailable()
    {
        var clock = new TestClock();
        var unstartedHost = _embeddedHostHarness.BuildHost(configure: options => options.Clock = clock, hostNumber: 2);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() =>
            clock.SkipUntilAsync(
                EmbeddedHostHarness.GetOrdoClient(unstartedHost).GetClusterAsync(TestCancellationToken)
            )
        );

        var host = _embeddedHostHarness.BuildHost();
        var first = NextIdAsync(host);
        await host.StartAsync(TestCancellationToken);
        Assert.Equal(1, await first);
    }

    public ValueTask DisposeAsync() => _embeddedHostHarness.DisposeAsync();

    private static ValueTask<long> NextIdAsync(IHost host) =>
        EmbeddedHostHarness.GetOrdoClient(host).GetSequence("orders").NextAsync(TestCancellationToken);

    /// <summary>Starts and stops a host, and returns the warnings and errors that it logged.</summary>
    private async Task<IReadOnlyList<string>> RunHostAndGetWarningsAsync()
    {
        var log = new RecordingLogger();
        using var host = await _embeddedHostHarness.StartHostAsync(configureServices: services =>
            services.AddLogging(logging => logging.AddProvider(log))
        );
        await host.StopAsync(TestCancellationToken);
        return log.GetMessages(LogLevel.Warning);
    }

    private static Dictionary<string, string?> CreateClusterSettings(int memberCount)
    {
        var settings = new Dictionary<string, string?>
        {
            ["Ordo:election:timeoutMin"] = "1s",
            ["Ordo:election:timeoutMax"] = "1500ms",
            ["Ordo:election:heartbeatInterval"] = "10ms",
            ["Ordo:cluster:discoveryPeriod"] = "0s",
        };
        for (var index = 0; index < memberCount; index++)
        {
            settings[$"Ordo:cluster:members:{index}:id"] = $"{index + 1}";
            settings[$"Ordo:cluster:members:{index}:address"] = "127.0.0.1";
            settings[$"Ordo:cluster:members:{index}:peerPort"] = $"{TestPortAllocator.AllocateTcp()}";
        }

        return settings;
    }

    private sealed class AllocateIdOnStartAndStopService : IHostedService
    {
        private ISequence? _sequence;

        public List<long> AllocatedIds { get; } = [];

        public AllocateIdOnStartAndStopService WithClient(IOrdoClient client)
        {
            _sequence = client.GetSequence("orders");
            return this;
        }

        public async Task StartAsync(CancellationToken cancellationToken) =>
            AllocatedIds.Add(await _sequence!.NextAsync(cancellationToken));

        public async Task StopAsync(CancellationToken cancellationToken) =>
            AllocatedIds.Add(await _sequence!.NextAsync(cancellationToken));
    }
}
