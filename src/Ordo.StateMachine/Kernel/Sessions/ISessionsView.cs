namespace Ordo.StateMachine;

/// <summary>Read-only access to the client sessions.</summary>
public interface ISessionsView
{
    /// <summary>The number of sessions, including expired ones that have not been removed yet.</summary>
    int Count { get; }

    /// <summary>The number of responses that all sessions store.</summary>
    int StoredResponseCount { get; }

    /// <summary>
    /// Checks whether a request is certain to be rejected. Returns the status of that rejection, or
    /// <see cref="CommandStatus.None"/> if the request may succeed.
    /// </summary>
    /// <remarks>
    /// No later command can make a request valid once it has failed this check, so the check is safe even on a member
    /// that lags behind. A request with an unknown session passes the check, because this member may not have applied
    /// the command that opened the session yet.
    /// </remarks>
    CommandStatus PrecheckRequest(in SessionRequestId request);
}
