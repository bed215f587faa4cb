namespace Ordo.StateMachine;

/// <summary>Read-only access to the client sessions.</summary>
public interface ISessionsView
{
    /// <summary>The number of sessions, including expired ones that have not been removed yet.</summary>
    int Count { get; }

    /// <summary>The number of responses that all sessions store.</summary>
    int StoredResponseCount { get; }

    /// <summary>
    /// Returns the status with which a request is certain to be rejected, or <see cref="CommandStatus.None"/>.
    /// </summary>
    /// <remarks>
    /// No later command can undo these rejections, so a member whose state lags may also use this check. An unknown
    /// session is not a reason to reject, because the command that opens it may not have been applied here yet.
    /// </remarks>
    CommandStatus PrecheckRequest(in SessionRequestId request);
}
