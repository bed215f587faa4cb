using System.Diagnostics;
using static Ordo.EndToEnd.Tests.Locks.LockCli;

namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Tests what happens to locks when members crash, a backup is restored, or etcd is unavailable.</summary>
[Part(TestPart.Variants)]
public sealed class LockRecoveryTests
{
    [Fact]
    public async Task Lock_survives_a_leader_kill_and_a_restart_of_all_members()
    {
        // The CLI uses no client session, so an unplanned election can leave the outcome of a write unknown.
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            cluster.UseLongElectionTimeouts()
        );
        var cli = new LockCli(cluster);
        await using var holder = cli.StartLocked();
        var fence = $"job={await ReadNumberAsync(holder)}";

        await cluster.KillMemberAsync(await cluster.WaitForLeaderIdAsync());
        await cluster.WaitForLeaderIdAsync();
        Assert.Equal(["1"], (await cli.RunAsync("next", "ids", "--fence", fence)).AssertSuccess());

        int[] members = [1, 2, 3];
        await Task.WhenAll(members.Select(cluster.KillMemberAsync));
        Array.ForEach(members, member => cluster.StartMember(member));
        await cluster.WaitUntilReadyAsync();
        Assert.Equal(["2"], (await cli.RunAsync("next", "ids", "--fence", fence)).AssertSuccess());

        Assert.Equal(0, await holder.CloseInputAndWaitAsync());
        await cli.WaitForStatesAsync([]);
    }

    [Fact]
    public async Task Restore_ends_leases_and_grants_their_locks_after_the_TTL_with_higher_tokens()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var original = new LockCli(cluster);
        await using var holder = original.StartLocked("\"$ORDO\" backup ordo.backup", ShortTtl);
        (await holder.WaitForResultAsync()).AssertSuccess();

        // Advance the log, so that the next token lies far beyond the last position in the backup.
        for (var i = 0; i < 50; i++)
        {
            await cluster.GetMemberClient(1).NextIdsAsync("ids");
        }

        await using var holderAfterBackup = original.StartLocked();
        var lastToken = await ReadNumberAsync(holderAfterBackup);

        // The new cluster has a single member, because every election would restart the TTL.
        var port = MemberPorts.AllocateBasePort(1);
        var restored = new LockCli(cluster.WorkingDirectory, $"127.0.0.1:{port + 10}");
        string[] restore = ["restore", "ordo.backup", "--data", "new", "--members", "1", "--base-port", $"{port}"];
        (await restored.RunAsync(restore)).AssertSuccess();

        var sinceStart = Stopwatch.StartNew();
        await using var up = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "up", "--data", "new", "--json");
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        Assert.Empty(await restored.ReadTableAsync("lease", "list"));
        await using var successor = restored.StartLocked();

        Assert.True(await ReadNumberAsync(successor) > lastToken);
        Assert.InRange(sinceStart.Elapsed, ShortTtlDuration, TimeSpan.MaxValue);
    }

    [Fact]
    public async Task Standbys_keep_waiting_through_a_loss_of_quorum_that_exceeds_their_timeout()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        var cli = new LockCli(cluster);
        await using var holder = cli.StartLocked();
        var token = await ReadNumberAsync(holder);
        await using var queued = StartStandby();
        await cli.WaitForStatesAsync("holding", "waiting");

        int[] members = [2, 3];
        await Task.WhenAll(members.Select(cluster.KillMemberAsync));
        await using var late = StartStandby();
        await Eventually.TrueAsync("the outage has exceeded the timeout and the TTL of the standbys", () =>
        {
            late.ThrowIfExited();
            return late.ErrorLines.Count(line => line.Contains("Still waiting", StringComparison.Ordinal)) >= 4;
        });
        Array.ForEach(members, member => cluster.StartMember(member));
        await cluster.WaitUntilReadyAsync();

        Assert.Empty(queued.OutputLines.Concat(late.OutputLines));
        Assert.Equal(0, await holder.CloseInputAndWaitAsync());
        Assert.True(await ReadNumberAsync(queued) > token);
        Assert.True(await ReadNumberAsync(late) > token);

        TestChildProcess StartStandby() => cli.StartLocked("echo $ORDO_FENCING_TOKEN", ShortTtl, "--timeout", "3s");
    }

    [Fact]
    public async Task Etcd_backend_hands_over_a_lock_and_expires_it_while_idle_a_full_TTL_after_an_outage()
    {
        await using var etcd = await EtcdTestCluster.StartAsync();
        await using var cluster = await OrdoServeCluster.StartAsync(2, prepare: cluster =>
            etcd.ConfigureAsOrdoBackend(cluster)
        );
        var cli = new LockCli(cluster.WorkingDirectory, cluster.GetMemberClient(1).ApiAddress);
        var otherCli = new LockCli(cluster.WorkingDirectory, cluster.GetMemberClient(2).ApiAddress);
        await using var first = cli.StartLocked();
        var token = await ReadNumberAsync(first);
        await using var second = otherCli.StartLocked(ttl: ShortTtl);
        await cli.WaitForStatesAsync("holding", "waiting");
        Assert.Equal(0, await first.CloseInputAndWaitAsync());
        Assert.True(await ReadNumberAsync(second) > token);

        // Kill the holder, so that it cannot close its lease. A read then fails only after more than the TTL.
        await second.KillAndWaitAsync();
        await etcd.KillServerAsync(0);
        Assert.Equal(ExitCodes.Unavailable, (await cli.RunAsync("lock", "list")).ExitCode);
        var sinceOutage = Stopwatch.StartNew();
        etcd.StartServer(0);

        await cli.WaitForStatesAsync([]);
        Assert.InRange(sinceOutage.Elapsed, ShortTtlDuration, TimeSpan.MaxValue);
    }
}
