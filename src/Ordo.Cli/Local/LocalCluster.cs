using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// Runs the members of a local cluster until the caller stops the cluster, and optionally restarts members that exit.
/// </summary>
internal sealed class LocalCluster(
    IReadOnlyList<ClusterFileMember> members,
    Func<ClusterFileMember, Task<IRunningMember>> start,
    MemberCommandLine commandLine,
    IClusterEventReporter reporter,
    ClusterStartupMonitor startupMonitor,
    bool autoRestart
)
{
    private readonly ConcurrentDictionary<int, IRunningMember> _runningMembers = [];

    /// <exception cref="CommandException">All members have ended.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        using var monitorCancellation = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var started = new List<(ClusterFileMember Member, MemberStartAttempt Attempt)>();
        foreach (var member in members)
        {
            started.Add((member, await StartMemberAsync(member)));
        }

        reporter.OnAllMembersStarted([
            .. started.Select(entry => (entry.Member, entry.Attempt.RunningMember?.ProcessId ?? 0)),
        ]);
        var ready = startupMonitor.RunAsync(monitorCancellation.Token);
        await Task.WhenAll(started.Select(entry => SuperviseMemberAsync(entry.Member, entry.Attempt, stop)));
        await monitorCancellation.CancelAsync();
        await ready;
        await Task.WhenAll(
            _runningMembers.Values.Select(async run =>
            {
                await run.StopAsync();
                await run.DisposeAsync();
            })
        );
        if (!stop.IsCancellationRequested)
        {
            throw new CommandException(
                "All members have exited. To restart the cluster, run 'ordo up' with the same --data."
            );
        }
    }

    private async Task<MemberStartAttempt> StartMemberAsync(ClusterFileMember member)
    {
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            var run = await start(member);
            _runningMembers[member.Id] = run;
            return new MemberStartAttempt(run, run.ExitReasonTask, startedAt);
        }
        catch (CommandException failure)
        {
            return new MemberStartAttempt(null, Task.FromResult<string?>(failure.Message), startedAt);
        }
    }

    /// <summary>Supervises a member until it exits without a restart, or until the cluster is stopped.</summary>
    private async Task SuperviseMemberAsync(
        ClusterFileMember member,
        MemberStartAttempt attempt,
        CancellationToken stop
    )
    {
        var backoff = new RestartBackoff();
        while (await WaitForMemberExitAsync(attempt, stop) is { } reason)
        {
            if (_runningMembers.TryRemove(member.Id, out var exited))
            {
                await exited.DisposeAsync();
            }

            TimeSpan? wait = autoRestart ? backoff.NextDelay(Stopwatch.GetElapsedTime(attempt.StartedAt)) : null;
            reporter.OnMemberExited(member, reason, commandLine.ToShellCommand(member), wait);
            startupMonitor.OnMemberExited(member);
            if (wait is not { } time || !await TryDelayAsync(time, stop))
            {
                return;
            }

            attempt = await StartMemberAsync(member);
            if (attempt.RunningMember is { } run)
            {
                reporter.OnMemberRestarted(member, run.ProcessId);
            }
        }
    }

    /// <summary>Returns why the member exited, or null if the whole cluster is stopping.</summary>
    private static async Task<string?> WaitForMemberExitAsync(MemberStartAttempt attempt, CancellationToken stop)
    {
        var stopped = Task.Delay(Timeout.Infinite, stop);
        if (await Task.WhenAny(attempt.ExitReasonTask, stopped) == stopped)
        {
            return null;
        }

        var reason = await attempt.ExitReasonTask;
        if (reason is null)
        {
            await MemberProcess.WaitForSignalPropagationAsync(stop);
        }

        return stop.IsCancellationRequested ? null : reason ?? MemberProcess.ExternalStopExitReason;
    }

    private static async Task<bool> TryDelayAsync(TimeSpan time, CancellationToken stop)
    {
        await Task.Delay(time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }

    /// <summary>A member's latest start, which may have failed.</summary>
    private sealed record MemberStartAttempt(
        IRunningMember? RunningMember,
        Task<string?> ExitReasonTask,
        long StartedAt
    );
}
