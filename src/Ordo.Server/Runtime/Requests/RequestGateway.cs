using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// Passes requests to the member's inbox, or rejects them if the member is not running. It never takes the lock of the
/// <see cref="LifecycleDriver"/>, which can be held during a slow disk write.
/// </summary>
internal sealed class RequestGateway(LifecycleDriver lifecycleDriver, MemberMetrics metrics)
{
    private readonly LifecycleMachine _lifecycle = lifecycleDriver.Lifecycle;

    /// <summary>Returns the reason why the member rejects requests, or null if it accepts them.</summary>
    public string? GetRejection()
    {
        if (lifecycleDriver.Milestones.Stopped.IsCompleted)
        {
            // Check for a stopped member before reading _lifecycle.Status. A hung disk write can leave that status
            // outdated.
            return Member.StoppingMessage;
        }

        var status = _lifecycle.Status;
        if (status is { Phase: < LifecyclePhase.Draining, DirectoryState: DirectoryState.Uninitialized })
        {
            // Also say why a peer's handshake was rejected, because that is often why the member has no cluster.
            return $"{status.Rejection} {lifecycleDriver.Peers.RejectionReason}".TrimEnd();
        }

        return status.Rejection;
    }

    /// <summary>
    /// Submits a request. Its callback is invoked exactly once, either in this call or by the event loop.
    /// </summary>
    public void Submit(MemberInput request)
    {
        var rejection = GetRejection();
        if (rejection is null && lifecycleDriver.Inbox?.TryPostRequest(request) == true)
        {
            return;
        }

        // The request was not queued. If the member still accepts requests, the cause is a full inbox.
        rejection ??= GetRejection();
        if (rejection is null)
        {
            metrics.RecordBusyRejections(1);
            rejection = "Busy: this user has too many requests waiting at this member. Retry after a moment.";
        }

        request.Reject(new Failure(FailureKind.Unavailable, rejection));
    }

    /// <summary>Queues an input that expects no answer. Drops the input if the member is not running.</summary>
    public void Post(MemberInput input) => lifecycleDriver.Inbox?.Post(input);

    /// <summary>Returns the member's current status, such as its role, or null if the member is not running.</summary>
    public async Task<LocalMemberInfo?> GetInfoAsync()
    {
        var isStepping =
            _lifecycle.Status.Phase
            is LifecyclePhase.Running
                or LifecyclePhase.Draining
                or LifecyclePhase.SavingSnapshot;
        if (!isStepping || lifecycleDriver.Inbox is not { } inbox)
        {
            return null;
        }

        var response = new TaskCompletionSource<LocalMemberInfo?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!inbox.TryPostRequest(new MemberInfoRequest(response)))
        {
            // The inbox is full. Return the cached status, so that an overloaded member still reports its role.
            return metrics.Info;
        }

        await Task.WhenAny(response.Task, lifecycleDriver.Milestones.StopReason);
        return response.Task.IsCompleted ? await response.Task : null;
    }
}
