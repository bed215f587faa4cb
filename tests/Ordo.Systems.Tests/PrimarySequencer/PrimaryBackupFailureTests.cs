using System.Collections.Concurrent;
using Ordo.Systems.PrimarySequencer;
using static Ordo.Systems.Tests.PrimarySequencer.PrimaryBackupClusterHarness;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>Kills, pauses and reconfigures real processes.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class PrimaryBackupFailureTests : IAsyncDisposable
{
    private const int IdsPerPhase = 50;

    private readonly PrimaryBackupClusterHarness _cluster = new();
    private readonly ConcurrentQueue<long> _issuedIds = [];

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [Tier(TestTier.Integration)]
    [InlineData(1, 2, 3)]
    [InlineData(3, 1, 2)]
    public async Task Any_server_can_be_killed_under_load_and_restarted(
        int killed,
        int firstSurvivor,
        int secondSurvivor
    )
    {
        var servers = await _cluster.StartServersAsync([1, 2, 3]);
        await InjectFaultUnderLoadAsync([firstSurvivor, secondSurvivor, firstSurvivor, secondSurvivor], async () =>
        {
            await servers[killed].KillAndWaitAsync();
            await WaitForMoreIssuedIdsAsync();
            await _cluster.StartServersAsync([killed]);
        });
        Assert.True(await _cluster.RequestNextIdAsync(killed) > _issuedIds.Max());
    }

    [Fact]
    public async Task Suspended_primary_is_replaced_and_repeats_no_id_after_it_resumes()
    {
        var servers = await _cluster.StartServersAsync([1, 2, 3]);
        await InjectFaultUnderLoadAsync([1, 2, 3], async () =>
        {
            UnixProcess.Suspend(servers[1].ProcessId);
            await WaitForMoreIssuedIdsAsync();
            UnixProcess.Resume(servers[1].ProcessId);
        });
        Assert.True(await _cluster.RequestNextIdAsync(server: 1) > _issuedIds.Max());
        Assert.Contains(GetLogMessages(servers[2]).Concat(GetLogMessages(servers[3])), line =>
            line.EndsWith("is the primary server", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData("primary")]
    [InlineData("multicast")]
    public async Task Server_that_lost_its_data_directory_catches_up(string protocol)
    {
        var servers = await _cluster.StartServersAsync([1, 2, 3], "--protocol", protocol);
        await _cluster.RequestNextIdAsync(server: 2);
        var lastId = await _cluster.RequestNextIdAsync(server: 1);
        await servers[1].KillAndWaitAsync();
        Directory.Delete(_cluster.WorkingFolder["ordo-data/primary/server-1"], recursive: true);
        await _cluster.StartServersAsync([1], "--protocol", protocol);
        Assert.True(await _cluster.RequestNextIdAsync(server: 1) > lastId);
    }

    [Fact]
    public async Task Multicast_blocks_while_a_server_is_down_and_resumes_after_its_restart()
    {
        string[] options = ["--protocol", "multicast", .. ExactIdArguments];

        // Issue ID 1 in an earlier run. A server that has multicast in the current epoch would end that epoch as soon
        // as server 3 is killed, and would not reserve ID 2.
        var controller = await _cluster.StartControllerAndServersAsync(options);
        Assert.Equal(1, await _cluster.RequestNextIdAsync(server: 3));
        await controller.KillAndWaitAsync();

        var servers = await _cluster.StartServersAsync([1, 2, 3], options);
        await servers[3].KillAndWaitAsync();
        var blocked = _cluster.RequestNextIdAsync(server: 1);

        // Server 1 has multicast the request, failed to reach server 3, and skipped the ID that it had reserved.
        await WaitForLogMessageAsync(
            servers[1],
            "skipped ID 2 to avoid duplicates. A failure interrupted the multicast, and another server may already "
                + "have issued ID 2"
        );
        await WaitForLogMessageAsync(
            servers[1],
            "Server 1 is waiting for server 3, because multicast needs all servers"
        );
        Assert.DoesNotContain("Updated id from 1 to 2 on server 1", GetLogMessages(servers[1]));
        Assert.False(blocked.IsCompleted);
        await _cluster.StartServersAsync([3], options);
        Assert.True(await blocked > 2);
    }

    [Fact]
    public async Task Ids_continue_across_restarts_that_change_the_server_count_or_protocol()
    {
        (int Servers, string Protocol)[] runs =
        [
            (3, "primary"),
            (5, "primary"),
            (1, "primary"),
            (4, "multicast"),
            (3, "primary"),
        ];
        foreach (var (index, (servers, protocol)) in runs.Index())
        {
            _cluster.WriteConfigFile(servers);
            var controller = await _cluster.StartControllerAndServersAsync([
                "--protocol",
                protocol,
                .. ExactIdArguments,
            ]);
            Assert.Equal(index + 1, await _cluster.RequestNextIdAsync(servers));
            await controller.KillAndWaitAsync();
        }
    }

    /// <summary>Injects a fault while one client per given server requests IDs. No ID may be issued twice.</summary>
    private async Task InjectFaultUnderLoadAsync(int[] servers, Func<Task> injectFault)
    {
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll(servers.Select(server => RequestIdsUntilCanceledAsync(server, stop.Token)));
        try
        {
            await WaitForMoreIssuedIdsAsync();
            await injectFault();
            await WaitForMoreIssuedIdsAsync();
        }
        finally
        {
            await stop.CancelAsync();
        }

        await clients;
        Assert.Distinct(_issuedIds);
    }

    private async Task RequestIdsUntilCanceledAsync(int server, CancellationToken stop)
    {
        using var client = new XmlRpcClient(new Uri($"http://127.0.0.1:{_cluster.GetClientPort(server)}"));
        var previous = 0L;
        while (!stop.IsCancellationRequested)
        {
            var id = (long)
                (
                    await client.CallAsync(
                        new XmlRpcCall("get_id", []),
                        Eventually.DefaultTimeout,
                        CancellationToken.None
                    )
                )!;
            Assert.True(id > previous, $"Server {server} returned ID {id} after ID {previous}.");
            previous = id;
            _issuedIds.Enqueue(id);
        }
    }

    private Task WaitForMoreIssuedIdsAsync()
    {
        var target = _issuedIds.Count + IdsPerPhase;
        return Eventually.TrueAsync($"the clients have {target} IDs", () => _issuedIds.Count >= target);
    }
}
