using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>Provides tasks that complete as a member reaches each stage of its startup and shutdown.</summary>
internal sealed class LifecycleMilestones
{
    private readonly TaskCompletionSource _startupFinished = CreateSignal();
    private readonly TaskCompletionSource _usersRecovered = CreateSignal();
    private readonly TaskCompletionSource _stopped = CreateSignal();
    private readonly TaskCompletionSource<string?> _stopReason = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public Task StartupFinished => _startupFinished.Task;

    public Task UsersRecovered => _usersRecovered.Task;

    public Task Stopped => _stopped.Task;

    /// <summary>
    /// Completes with the reason as soon as the member fails, or with null once it has stopped on request.
    /// </summary>
    public Task<string?> StopReason => _stopReason.Task;

    /// <summary>Whether the member's cluster was terminated. It is set before <see cref="StopReason"/>.</summary>
    public bool IsClusterTerminated { get; private set; }

    public void OnStatusChanged(LifecycleStatus status)
    {
        if (status.HasFinishedStartup)
        {
            _startupFinished.TrySetResult();
        }

        // Requests may be waiting for the user list to load. Let them continue, because the storage is closed in these
        // phases and no more users will be loaded.
        if (status is { HasFinishedStartup: true, Phase: LifecyclePhase.WaitingForCluster or LifecyclePhase.Stopped })
        {
            _usersRecovered.TrySetResult();
        }

        if (status.Phase == LifecyclePhase.Stopped)
        {
            OnStopped();
        }
    }

    public void OnStopped()
    {
        _stopReason.TrySetResult(null);
        _stopped.TrySetResult();
    }

    public void OnStepEnded(PublishedProgress progress)
    {
        if (progress.HasRecoveredUsers)
        {
            _usersRecovered.TrySetResult();
        }
    }

    public void OnFailed(Exception failure)
    {
        IsClusterTerminated |= failure is ClusterTerminatedException;
        _stopReason.TrySetResult(Describe(failure));
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Formats a failure for the operator. Expected exception types have a self-contained message. Any other exception
    /// is shown with its stack trace.
    /// </summary>
    private static string Describe(Exception failure) =>
        failure switch
        {
            OutOfMemoryException =>
                "The member ran out of memory. Restart it with as high a memory limit as the members that "
                    + "wrote the data.",
            RaftInvariantException
            or MemberInvariantException
            or ClusterTerminatedException
            or StorageException
            or StateCorruptException
            or SnapshotFormatException
            or MalformedCommandException
            or IOException => failure.Message,
            _ => failure.ToString(),
        };
}
