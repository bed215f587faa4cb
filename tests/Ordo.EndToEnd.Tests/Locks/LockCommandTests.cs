using System.Diagnostics;
using static Ordo.EndToEnd.Tests.Locks.LockCli;

namespace Ordo.EndToEnd.Tests.Locks;

/// <summary>Tests how <c>ordo lock</c> starts, signals and stops its command.</summary>
[Part(TestPart.Variants)]
public sealed class LockCommandTests(SharedMember shared)
{
    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Command_gets_the_standard_streams_and_the_fence_and_determines_the_exit_code()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var cli = new LockCli(cluster);
        await using var holder = cli.StartLocked(
            """
            echo $ORDO_FENCING_TOKEN; echo $ORDO_FENCE; cat; echo error >&2
            "$ORDO" next ids --fence $ORDO_FENCE
            "$ORDO" topic publish news text --fence $ORDO_FENCE
            yes | head -1
            exit 7
            """
        );
        var token = await ReadNumberAsync(holder);
        await holder.WriteAndCloseInputAsync("input\n");

        Assert.Equal(7, await holder.WaitForExitAsync());
        Assert.Equal([$"{token}", $"job={token}", "input", "1", "1", "y"], holder.OutputLines);
        // `yes` would also report a broken pipe if it ignored SIGPIPE.
        Assert.Equal(["error", "ordo: created the sequence 'ids', which did not exist"], holder.ErrorLines);
        Assert.Empty(await cli.ReadTableAsync("lease", "list"));
    }

    [Fact]
    public async Task Arguments_after_the_separator_are_not_interpreted()
    {
        var cli = await CreateCliAsync();
        string[] arguments = ["--help", "@ordo.json", "--ttl=1", "--", "", "$HOME *", "--version", "[suggest]"];
        var result = await cli.RunAsync([
            "lock",
            cli.LockName,
            "--ttl",
            LongTtl,
            "--",
            "printf",
            @"%s\n",
            .. arguments,
        ]);
        Assert.Equal(arguments, result.AssertSuccess());
    }

    [Fact]
    public async Task Command_that_cannot_be_started_leaves_no_lock_behind()
    {
        var cli = await CreateCliAsync();

        // The file exists in the working directory, which is not on the PATH.
        var file = SharedMember.CreateUniqueName();
        var cluster = await shared.GetClusterAsync();
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, file),
            "",
            TestContext.Current.CancellationToken
        );

        (await RunAsync(file)).AssertFailedWithOneErrorLine(127, file);
        (await RunAsync($"./{file}")).AssertFailedWithOneErrorLine(126, "Permission denied");
        (await RunAsync("/")).AssertFailedWithOneErrorLine(126, "Is a directory");
        Assert.Empty(await ListOwnLockAsync(cli));

        Task<ProcessResult> RunAsync(string program) =>
            cli.RunAsync("lock", cli.LockName, "--ttl", LongTtl, "--", program);
    }

    [Fact]
    public async Task Waiter_names_the_holder_and_runs_after_it_unless_interrupted()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked();
        var token = await ReadNumberAsync(holder);
        await using var interrupted = cli.StartLocked();
        await using var waiter = cli.StartLocked();
        await cli.WaitForStatesAsync("holding", "waiting", "waiting");
        var holderValue = $"{Environment.MachineName}:{holder.ProcessId}";
        await waiter.WaitForErrorLineAsync(line => line.Contains($"held by {holderValue}", StringComparison.Ordinal));

        Assert.Equal(130, await interrupted.InterruptAndWaitAsync());
        Assert.Equal([cli.LockName, "1", "1", "1", "0", "0", holderValue], Assert.Single(await ListOwnLockAsync(cli)));
        Assert.Empty(interrupted.OutputLines);
        Assert.Empty(waiter.OutputLines);

        Assert.Equal(0, await holder.CloseInputAndWaitAsync());
        Assert.True(await ReadNumberAsync(waiter) > token);
    }

    [Fact]
    public async Task No_wait_fails_once_the_limit_is_reached()
    {
        var cli = await CreateCliAsync();
        await using var first = cli.StartLocked(options: ["--max-holders", "2", "--value", "alice"]);
        await ReadNumberAsync(first);
        await using var second = cli.StartLocked(options: ["--max-holders", "2", "--no-wait"]);
        await ReadNumberAsync(second);

        var third = await cli.RunAsync("lock", cli.LockName, "--max-holders", "2", "--no-wait", "--", "false");
        third.AssertFailedWithOneErrorLine(BusyExitCode, "held by alice", "and 1 more");
        (await cli.RunAsync("lock", cli.LockName, "--", "true")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "holders"
        );
    }

    [Fact]
    public async Task Bounded_wait_fails_after_its_time_and_leaves_the_queue()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked();
        await ReadNumberAsync(holder);

        var waited = Stopwatch.StartNew();
        var result = await cli.RunLockedAsync("--wait", "5s");

        Assert.True(result is { ExitCode: BusyExitCode, OutputLines: [] }, $"{result}");
        Assert.InRange(waited.Elapsed, TimeSpan.FromSeconds(5), TimeSpan.MaxValue);
        await cli.WaitForStatesAsync("holding");
    }

    [Fact]
    public async Task Hold_at_least_ends_the_token_and_rejects_other_runs_until_the_reservation_is_deleted()
    {
        var cli = await CreateCliAsync();
        var fence = Assert.Single((await cli.RunLockedAsync("--hold-at-least", "1h")).AssertSuccess());
        await cli.WaitForStatesAsync("reserved");

        (await cli.RunAsync("next", cli.LockName, "--fence", fence)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "does not hold"
        );
        var second = await cli.RunLockedAsync("--hold-at-least", "1h");
        second.AssertFailedWithOneErrorLine(BusyExitCode, "reserved until");

        await using var waiter = cli.StartLocked();
        await cli.WaitForStatesAsync("reserved", "waiting");
        (await cli.RunAsync("lock", "delete-reservations", cli.LockName)).AssertSuccess();
        await ReadNumberAsync(waiter);
    }

    [Fact]
    public async Task Hold_at_least_outlasts_the_lease_of_a_killed_holder()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked(ttl: ShortTtl, options: ["--hold-at-least", "1h"]);
        var fence = $"{cli.LockName}={await ReadNumberAsync(holder)}";

        await holder.KillAndWaitAsync();

        await cli.WaitForStatesAsync("reserved");
        (await cli.RunAsync("next", cli.LockName, "--fence", fence)).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "does not hold"
        );
        (await cli.RunLockedAsync("--no-wait")).AssertFailedWithOneErrorLine(BusyExitCode, "reserved until");
    }

    [Fact]
    public async Task Hold_at_least_with_wait_runs_when_the_previous_reservation_ends()
    {
        var cli = await CreateCliAsync();
        var sinceStart = Stopwatch.StartNew();
        (await cli.RunLockedAsync("--hold-at-least", "5s", "--wait", "1h")).AssertSuccess();

        Assert.Single((await cli.RunLockedAsync("--hold-at-least", "1h", "--wait", "1h")).AssertSuccess());

        Assert.InRange(sinceStart.Elapsed, TimeSpan.FromSeconds(5), TimeSpan.MaxValue);
        await cli.WaitForStatesAsync("reserved");
    }

    [Fact]
    public async Task Lease_and_lock_of_a_holder_count_against_the_memory_budget()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var cli = new LockCli(cluster);
        await using var holder = cli.StartLocked();
        await ReadNumberAsync(holder);

        var quotas = await cli.ReadTableAsync("cluster", "quotas");
        Assert.Contains(quotas, row => row is ["for", "leases", not "0.0", ..]);
        Assert.Contains(quotas, row => row is ["for", "locks", not "0.0", ..]);
    }

    [Fact]
    public async Task Signals_are_forwarded_and_the_lock_is_held_until_the_command_exits()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked(
            "trap 'echo 2' INT; trap 'echo 15; cat; exit 3' TERM; sleep 300 & echo $!; wait; wait"
        );
        var child = (int)await ReadNumberAsync(holder);
        UnixProcess.Interrupt(holder.ProcessId);
        Assert.Equal(2, await ReadNumberAsync(holder));
        UnixProcess.Terminate(holder.ProcessId);
        Assert.Equal(15, await ReadNumberAsync(holder));
        Assert.Single(await ListOwnLockAsync(cli));

        Assert.Equal(3, await holder.CloseInputAndWaitAsync());
        Assert.True(UnixProcess.HasExited(child));
        Assert.Empty(await ListOwnLockAsync(cli));
    }

    [Fact]
    public async Task Revoking_the_lease_kills_even_a_detached_descendant_that_ignores_SIGTERM()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var cli = new LockCli(cluster);

        // The lease must last until it is revoked. The holder then notices the loss within a quarter of the TTL.
        await using var holder = cli.StartLocked("echo $(trap '' TERM; setsid sleep 300 >&2 & echo $!); cat", "40s");
        var orphan = (int)await ReadNumberAsync(holder);
        var lease = Assert.Single(await cli.ReadTableAsync("lease", "list"))[0];

        Assert.Equal(["{}"], (await cli.RunAsync("lease", "revoke", lease, "--json")).AssertSuccess());

        Assert.Equal(LostExitCode, await holder.WaitForExitAsync());
        Assert.Contains(holder.ErrorLines, line => line.Contains("Lost the lock 'job'", StringComparison.Ordinal));
        Assert.True(UnixProcess.HasExited(orphan));
        (await cli.RunAsync("lease", "revoke", "999999")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no lease 999999"
        );
    }

    [Fact]
    public async Task Descendants_of_the_command_do_not_survive_SIGKILL_of_the_holder()
    {
        var cli = await CreateCliAsync();

        // The first descendant has lost its parent, and the second one has cleared its environment.
        await using var holder = cli.StartLocked(
            "(sleep 300 & echo $!); env -i sh -c 'sleep 300 & echo $!; wait'; exit"
        );
        int[] processes = [(int)await ReadNumberAsync(holder), (int)await ReadNumberAsync(holder)];

        await holder.KillAndWaitAsync();

        await Eventually.TrueAsync("the descendants have exited", () => processes.All(UnixProcess.HasExited));
    }

    [Fact]
    public async Task Killing_a_holder_that_inherited_a_child_stops_only_the_command()
    {
        var cluster = await shared.GetClusterAsync();
        var options = $"--server {cluster.GetMemberClient(1).ApiAddress} --ttl {LongTtl}";
        var script = $"""
            sleep 300 > /dev/null 2>&1 & echo $!
            exec "$0" lock {SharedMember.CreateUniqueName()} {options} -- sh -c 'echo $$; exec sleep 300'
            """;
        await using var holder = TestChildProcess.Start(
            cluster.WorkingDirectory,
            "sh",
            ["-c", script, Repository.OrdoExecutablePath]
        );
        var inherited = (int)await ReadNumberAsync(holder);
        var command = (int)await ReadNumberAsync(holder);

        await holder.KillAndWaitAsync();

        await Eventually.TrueAsync("the command has exited", () => UnixProcess.HasExited(command));
        Assert.False(UnixProcess.HasExited(inherited));
        UnixProcess.Kill(inherited);
    }

    [Fact]
    public async Task Children_of_a_killed_command_do_not_outlive_the_lock()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked("sleep 300 & echo $!; kill -KILL $$");
        var child = (int)await ReadNumberAsync(holder);

        Assert.Equal(137, await holder.WaitForExitAsync());
        Assert.True(UnixProcess.HasExited(child));
    }

    [Fact]
    public async Task Ctrl_Z_suspends_neither_the_holder_nor_the_command()
    {
        var cli = await CreateCliAsync();
        await using var holder = cli.StartLocked("kill -TSTP $PPID $$; exit 3");

        Assert.Equal(3, await holder.WaitForExitAsync());
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Fenced_writes_are_rejected_after_the_holder_was_suspended_beyond_its_TTL()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var cli = new LockCli(cluster);
        await using var holder = cli.StartLocked(
            """
            echo $ORDO_FENCING_TOKEN; read line
            "$ORDO" next ids --fence $ORDO_FENCE 2>&1
            "$ORDO" topic publish news text --fence $ORDO_FENCE 2>&1
            """,
            ShortTtl
        );
        var token = await ReadNumberAsync(holder);
        UnixProcess.Suspend(holder.ProcessId);
        await using var successor = cli.StartLocked();
        var newToken = await ReadNumberAsync(successor);

        await holder.WriteInputLineAsync("write now");
        for (var write = 0; write < 2; write++)
        {
            var line = await holder.WaitForNextOutputLineAsync(_ => true);
            Assert.Contains($"token {token} does not hold the lock 'job'", line, StringComparison.Ordinal);
        }

        UnixProcess.Resume(holder.ProcessId);
        Assert.Equal(LostExitCode, await holder.WaitForExitAsync());
        Assert.Equal(["1"], (await cli.RunAsync("next", "ids", "--fence", $"job={newToken}")).AssertSuccess());
    }

    private static async Task<IEnumerable<string[]>> ListOwnLockAsync(LockCli cli) =>
        (await cli.ReadTableAsync("lock", "list")).Where(row => row[0] == cli.LockName);

    private async Task<LockCli> CreateCliAsync()
    {
        var cluster = await shared.GetClusterAsync();
        return new LockCli(
            cluster.WorkingDirectory,
            cluster.GetMemberClient(1).ApiAddress,
            SharedMember.CreateUniqueName()
        );
    }
}
