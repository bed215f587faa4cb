namespace Ordo.StateMachine;

/// <summary>
/// Read-only access to the replicated state. Read operations see the state only through this interface.
/// </summary>
/// <remarks>
/// Each module adds an extension property for its own view, such as <c>state.Topics</c>. A view shows the live state,
/// so it may be used only on the member's event loop, and must not be kept.
/// </remarks>
public interface IStateView
{
    /// <summary>
    /// The number of commands and configuration changes that have been applied. Rejected commands count, and duplicates
    /// do not.
    /// </summary>
    ulong Position { get; }

    /// <summary>
    /// The highest cluster time that has been applied, in Unix milliseconds. Cluster time is the clock that the leader
    /// writes into commands, so that keys and sessions expire identically on all members.
    /// </summary>
    long ClusterTimeMs { get; }

    StateHash Hash { get; }

    /// <summary>The version of the command set that the cluster has enabled. See <see cref="FeatureLevel"/>.</summary>
    int ClusterFeatureLevel { get; }

    /// <summary>The number of idempotency keys, including expired ones that have not been removed yet.</summary>
    int IdempotencyKeyCount { get; }

    IAccessView AccessControl { get; }

    IQuotasView Quotas { get; }

    ISessionsView Sessions { get; }

    /// <summary>Returns the read-only interface that a module has registered for its part of the state.</summary>
    /// <exception cref="System.InvalidOperationException">No module has registered this view.</exception>
    TView GetView<TView>()
        where TView : class;

    /// <summary>Finds the result of an earlier request by its session or by its idempotency key.</summary>
    /// <remarks>
    /// An installed snapshot may already include commands that the member is still waiting for. The member then calls
    /// this method to get their results. Permissions are checked as if the principal were repeating the request now.
    /// </remarks>
    /// <returns>False if the state does not have the result. The request may still have taken effect.</returns>
    bool TryFindStoredResult(
        SessionRequestId? sessionRequestId,
        Command command,
        Principal principal,
        out CommandResult result
    );

    /// <summary>
    /// Captures the state. This takes microseconds for a small state, and milliseconds for a state that has reached its
    /// limits.
    /// </summary>
    StateSnapshot CreateSnapshot();
}
