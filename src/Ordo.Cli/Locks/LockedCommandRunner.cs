using Ordo.Cli.Processes;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Locks;

/// <summary>Acquires a lock, runs a command for as long as the lock is held, and releases the lock.</summary>
internal sealed class LockedCommandRunner(LockWaiter waiter, TimeSpan ttl, SignalForwarder signals)
{
    public const string TokenVariable = "ORDO_FENCING_TOKEN";
    public const string FenceVariable = "ORDO_FENCE";

    /// <summary>The value of <c>EX_TEMPFAIL</c> in <c>sysexits.h</c>, which means "try again later".</summary>
    public const int BusyExitCode = 75;

    public const int LostExitCode = 76;

    /// <summary>
    /// The time between SIGTERM and SIGKILL, as a part of the TTL. The client reports a loss 10 percent of the TTL
    /// before the cluster can grant the lock again. Stopping the command must leave half of that for clock drift.
    /// </summary>
    private const double GraceFraction = 0.04;

    /// <summary>Returns the exit code of the command, or 128 + N if signal N ended the wait for the lock.</summary>
    /// <exception cref="CommandException">The lock is busy, or the command cannot be started.</exception>
    public async Task<int> RunAsync(IReadOnlyList<string> commandLine)
    {
        await using var held = await AcquireUnlessSignaledAsync();
        if (held is null || signals.FirstSignalTask.IsCompleted)
        {
            return ChildExit.SignalExitCodeBase + await signals.FirstSignalTask;
        }

        return await RunWhileHeldAsync(commandLine, held);
    }

    private async Task<int> RunWhileHeldAsync(IReadOnlyList<string> commandLine, IHeldLock held)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [TokenVariable] = $"{held.Token}",
            [FenceVariable] = held.Fence.ToString(),
        };
        using var tree = ProcessTree.Start(commandLine, variables);
        signals.ForwardTo(tree.Root);
        Task exitOrLoss = tree.Root.ExitTask.WaitAsync(held.Lost);
        await exitOrLoss.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Report a loss even if the command has already exited, because its last part may have run without the lock.
        if (!held.IsHeld)
        {
            // Begin stopping first, because writing to standard error can block.
            var stopping = tree.StopAsync(ttl * GraceFraction);
            StandardError.WriteLine(
                $"Lost the lock '{held.Fence.LockName}', because its lease was revoked or could not be renewed in "
                    + "time. Stopping the command."
            );
            await stopping;
            return LostExitCode;
        }

        // A shell that is terminated by a signal leaves its children running. They must not outlive the lock.
        var exit = await tree.Root.ExitTask;
        if (signals.FirstSignalTask.IsCompleted || exit.WasSignaled)
        {
            await tree.StopAsync(ttl * GraceFraction);
        }

        return exit.Code;
    }

    private async Task<IHeldLock?> AcquireUnlessSignaledAsync()
    {
        using var cancellation = new CancellationTokenSource();
        var acquisition = waiter.AcquireAsync(cancellation.Token);
        await Task.WhenAny(acquisition, signals.FirstSignalTask);
        await cancellation.CancelAsync();
        try
        {
            return await acquisition;
        }
        catch (OperationCanceledException) when (signals.FirstSignalTask.IsCompleted)
        {
            return null;
        }
    }
}
