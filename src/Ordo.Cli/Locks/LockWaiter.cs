using System.Diagnostics;
using Ordo.Cli.Clients;
using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Locks;

/// <summary>Waits for the lock of <c>ordo lock</c>, and explains on standard error why it has to.</summary>
/// <param name="maxWait">How long to wait, or null for no limit.</param>
/// <param name="connect">Connects the client, and fails quickly if no member listens.</param>
internal sealed class LockWaiter(
    ILock ordoLock,
    int maxHolders,
    TimeSpan? maxWait,
    Func<CancellationToken, Task> connect
)
{
    /// <summary>The time after the end of the wait in which the client can leave the queue.</summary>
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private readonly Stopwatch _waited = Stopwatch.StartNew();

    /// <summary>Who had the lock when the wait began, or null if the cluster has not responded yet.</summary>
    private string? _occupant;

    private TimeSpan Remaining =>
        maxWait is { } limit
            ? TimeSpan.FromTicks(Math.Max(0, (limit - _waited.Elapsed).Ticks))
            : Timeout.InfiniteTimeSpan;

    /// <exception cref="CommandException">The wait has ended.</exception>
    public async Task<IHeldLock> AcquireAsync(CancellationToken cancellationToken)
    {
        // During an outage, a single call can take much longer than the wait.
        var timeout = maxWait > TimeSpan.Zero ? maxWait.Value + LeaveTimeout : Timeout.InfiniteTimeSpan;
        try
        {
            var held = await TryUnlessUnreachableAsync(cancellationToken).WaitAsync(timeout, CancellationToken.None);
            return held ?? throw CreateWaitEndedException();
        }
        catch (TimeoutException)
        {
            throw CreateWaitEndedException();
        }
    }

    private static string DescribeOccupant(LockInfo state) =>
        state.Holders switch
        {
            [] when state.ReservedUntil is { } until =>
                $"reserved until {JsonOutput.FormatTime(until)} by an earlier run",
            [] when state.RevokedHolderCount > 0 => "held by a revoked lease until its TTL has passed",
            [] => "held by another lease", // The holder released the lock between the two requests.
            [var only] => $"held by {Describe(only)}",
            [var first, ..] => $"held by {Describe(first)} and {state.HolderCount - 1} more",
        };

    private static string Describe(LockParticipantInfo holder) =>
        holder.Value.Length > 0 ? $"{holder.Value} (lease {holder.LeaseId})" : $"lease {holder.LeaseId}";

    private async Task<IHeldLock?> TryUnlessUnreachableAsync(CancellationToken cancellationToken)
    {
        // The request starts first, so that a slow connection counts toward the delay that --hold-at-least tolerates.
        var attempt = TryThroughOutagesAsync(cancellationToken);
        await connect(cancellationToken);
        return await attempt;
    }

    private async Task<IHeldLock?> TryThroughOutagesAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await TryAcquireAsync(cancellationToken);
            }
            catch (OrdoUnavailableException failure) when (Remaining != TimeSpan.Zero)
            {
                StandardError.WriteLine($"{ClientErrors.GetMessage(failure)} Still waiting for '{ordoLock.Name}'.");
                await Task.Delay(RetryDelay, cancellationToken);
            }
        }
    }

    private async Task<IHeldLock?> TryAcquireAsync(CancellationToken cancellationToken)
    {
        if (maxWait == TimeSpan.Zero)
        {
            var held = await ordoLock.TryAcquireAsync(TimeSpan.Zero, cancellationToken);
            _occupant = held is null
                ? DescribeOccupant(await ordoLock.GetAsync(cancellationToken: cancellationToken))
                : null;
            return held;
        }

        var state = await ordoLock.GetAsync(cancellationToken: cancellationToken);
        _occupant = DescribeOccupant(state);
        var takenCount = state.HolderCount + state.RevokedHolderCount + state.ReservationCount;
        if (state.MaxHolders == maxHolders && takenCount >= maxHolders)
        {
            StandardError.WriteLine($"Waiting for the lock '{ordoLock.Name}', which is {_occupant}.");
        }

        return await ordoLock.TryAcquireAsync(Remaining, cancellationToken);
    }

    private RequestFailedException CreateWaitEndedException()
    {
        if (_occupant is null)
        {
            return new(
                OrdoErrorCode.Unavailable,
                $"The lock '{ordoLock.Name}' was not acquired, because the cluster did not respond in time."
            );
        }

        var cause = maxWait == TimeSpan.Zero ? $"is {_occupant}" : "was not granted before the end of the wait";
        return new(
            OrdoErrorCode.LockHeld,
            $"The lock '{ordoLock.Name}' {cause}. The command was not started.",
            LockedCommandRunner.BusyExitCode
        );
    }
}
