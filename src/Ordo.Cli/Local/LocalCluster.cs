using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// Runs the members of a local cluster until it is asked to stop, and starts those that end again when that is wanted.
/// </summary>
internal sealed class LocalCluster(
    IReadOnlyList<MemberEntry> members,
    Func<MemberEntry, Task<IMemberRun>> start,
    MemberCommand command,
    IUpReport report,
    StartWatch watch,
    bool restarts
)
{
    private readonly ConcurrentDictionary<int, IMemberRun> _runs = [];

    /// <exception cref="CommandException">All members have ended.</exception>
    public async Task RunAsync(CancellationToken stop)
    {
        using var all = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var started = new List<(MemberEntry Member, MemberAttempt Attempt)>();
        foreach (var member in members)
        {
            started.Add((member, await StartAsync(member)));
        }

        report.Started([.. started.Select(one => (one.Member, one.Attempt.Run?.ProcessId ?? 0))]);
        var ready = watch.RunAsync(all.Token);
        await Task.WhenAll(started.Select(one => KeepAsync(one.Member, one.Attempt, stop)));
        await all.CancelAsync();
        await ready;
        await Task.WhenAll(
            _runs.Values.Select(async run =>
            {
                await run.StopAsync();
                await run.DisposeAsync();
            })
        );
        if (!stop.IsCancellationRequested)
        {
            throw new CommandException(
                "All members have ended. The data stays; 'ordo up' with the same --data goes on with it."
            );
        }
    }

    private async Task<MemberAttempt> StartAsync(MemberEntry member)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            var run = await start(member);
            _runs[member.Id] = run;
            return new MemberAttempt(run, run.Ended, began);
        }
        catch (MemberStartFailure failure)
        {
            return new MemberAttempt(null, Task.FromResult<string?>(failure.Message), began);
        }
    }

    /// <summary>Returns when the member has ended for good, or when all shall stop.</summary>
    private async Task KeepAsync(MemberEntry member, MemberAttempt attempt, CancellationToken stop)
    {
        var delay = new RestartDelay();
        while (await EndAsync(attempt, stop) is { } reason)
        {
            if (_runs.TryRemove(member.Id, out var ended))
            {
                await ended.DisposeAsync();
            }

            TimeSpan? wait = restarts ? delay.After(Stopwatch.GetElapsedTime(attempt.Began)) : null;
            report.Ended(member, reason, command.AsLine(member), wait);
            watch.Ended(member);
            if (wait is not { } time || !await WaitAsync(time, stop))
            {
                return;
            }

            attempt = await StartAsync(member);
            if (attempt.Run is { } run)
            {
                report.Restarted(member, run.ProcessId);
            }
        }
    }

    /// <summary>Why the member ended; null when all shall stop.</summary>
    private static async Task<string?> EndAsync(MemberAttempt attempt, CancellationToken stop)
    {
        var stopped = Task.Delay(Timeout.Infinite, stop);
        if (await Task.WhenAny(attempt.Ended, stopped) == stopped)
        {
            return null;
        }

        var reason = await attempt.Ended;
        if (reason is null)
        {
            await MemberProcess.SignalSpreadAsync(stop);
        }

        return stop.IsCancellationRequested ? null : reason ?? MemberProcess.AskedTo;
    }

    private static async Task<bool> WaitAsync(TimeSpan time, CancellationToken stop)
    {
        await Task.Delay(time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !stop.IsCancellationRequested;
    }

    /// <summary>A member's latest start, which may have failed.</summary>
    private sealed record MemberAttempt(IMemberRun? Run, Task<string?> Ended, long Began);
}
