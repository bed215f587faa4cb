using Ordo.Client;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>Tests that IDs remain gap-free while leaders are killed.</summary>
[Kind(TestKind.Exclusive)]
public sealed class FailoverTests
{
    private const string SequenceName = "invoices";
    private const int HttpCallerCount = 12;
    private const int ClientLibraryCallerCount = 48;

    [Fact]
    public async Task IDs_stay_consecutive_across_leader_kills_and_a_full_cluster_crash()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes", "--restart");
        using var load = new IdLoad(IdLoad.CreateHttpCallers(HttpCallerCount, cluster.MemberClients, SequenceName));

        await KillLeadersAsync(
            cluster,
            load,
            killCount: TestRun.ChooseCount(2, 20),
            idCount: TestRun.ChooseCount(3000, 100_000)
        );

        await load.StopAndCheckAsync();
        Assert.Equal(load.IdCount + 1, await CrashRestartAllAndGetNextIdAsync(cluster));
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Client_library_calls_do_not_fail_when_leaders_are_killed()
    {
        var killCount = TestRun.ChooseCount(usual: 1, exhaustive: 20);
        var idCount = TestRun.ChooseCount(usual: 10_000, exhaustive: 1_000_000);
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes", "--restart");
        await using var first = CreateClient(cluster, 0);
        await using var second = CreateClient(cluster, 1);
        await using var third = CreateClient(cluster, 2);
        IOrdoClient[] clients = [first, second, third];
        using var load = new IdLoad([
            .. Enumerable.Range(0, ClientLibraryCallerCount).Select(index => CreateCaller(clients[index % 3], index)),
        ]);

        await KillLeadersAsync(cluster, load, killCount, idCount);

        await load.StopAndCheckAsync();
    }

    private static OrdoClient CreateClient(OrdoUpCluster cluster, int memberIndex) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [$"127.0.0.1:{cluster.MemberClients[memberIndex].ApiPort}"],
                Timeout = Eventually.DefaultTimeout,
            }
        );

    /// <summary>
    /// Creates a caller that uses no idempotency keys, so only the client session deduplicates its requests. The caller
    /// cancels some calls. A canceled call may still consume an ID, which the caller gets through the cancellation
    /// exception.
    /// </summary>
    private static Func<ValueTask<long>> CreateCaller(IOrdoClient client, int callNumber)
    {
        var sequence = client.GetSequence(SequenceName);
        return async () =>
        {
            if (++callNumber % 64 != 0)
            {
                return await sequence.NextAsync();
            }

            using var cancel = new CancellationTokenSource();
            var call = sequence.NextAsync(cancel.Token);
            await Task.Yield();
            await cancel.CancelAsync();
            try
            {
                return await call;
            }
            catch (OrdoCanceledException<long> exception)
            {
                return await exception.Outcome;
            }
            catch (OperationCanceledException)
            {
                return await sequence.NextAsync(); // The canceled call consumed no ID.
            }
        };
    }

    /// <summary>Spreads the kills evenly over at least <paramref name="idCount"/> IDs.</summary>
    private static async Task KillLeadersAsync(OrdoUpCluster cluster, IdLoad load, int killCount, int idCount)
    {
        await WaitForMoreIdsAsync();
        for (var kill = 0; kill < killCount; kill++)
        {
            await KillAndRestartLeaderAsync(cluster);
            await WaitForMoreIdsAsync();
        }

        Task WaitForMoreIdsAsync()
        {
            var target = load.IdCount + (idCount / (killCount + 1));
            return load.WaitUntilAsync($"more than {target} IDs are issued", () => load.IdCount > target);
        }
    }

    /// <summary>Kills the leader, and returns when it has been started again and has caught up.</summary>
    private static async Task KillAndRestartLeaderAsync(OrdoUpCluster cluster)
    {
        var leader = await cluster.WaitForLeaderIdAsync();
        var process = cluster.GetMemberProcessId(leader);
        UnixProcess.Kill(process);
        await Eventually.TrueAsync($"member {leader} runs again", () => cluster.GetMemberProcessId(leader) != process);
        await Eventually.TrueAsync($"member {leader} has caught up", cluster.GetMemberClient(leader).IsReadyAsync);
    }

    private static async Task<long> CrashRestartAllAndGetNextIdAsync(OrdoUpCluster cluster)
    {
        var processes = cluster.MemberClients.Select(member => cluster.GetMemberProcessId(member.MemberId)).ToList();
        // While `up` is suspended, it neither restarts nor reaps its members.
        UnixProcess.Suspend(cluster.OrdoUpProcess.ProcessId);
        processes.ForEach(UnixProcess.Kill);
        UnixProcess.Kill(cluster.OrdoUpProcess.ProcessId);
        await Eventually.TrueAsync("all ports are free", () => MemberPorts.AreFree(cluster.MemberClients));
        await cluster.RestartAsync();
        return (await cluster.GetMemberClient(2).NextIdsAsync(SequenceName)).FirstIssuedId;
    }
}
