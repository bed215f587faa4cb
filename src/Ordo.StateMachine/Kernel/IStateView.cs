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

    /// <summary>The <see cref="FeatureLevel"/> that the cluster has enabled.</summary>
    int ClusterFeatureLevel { get; }

    /// <summary>
    /// How many items the history holds. Expired keys are subtracted in groups, so a key can still be counted after it
    /// has expired, for up to an eighth of its retention time.
    /// </summary>
    HistoryCounts HistoryCounts { get; }

    /// <summary>
    /// The cluster time at which the next group of expired keys can be removed, or null if no key expires. The first
    /// command at or after that time removes them.
    /// </summary>
    long? NextKeyExpiryAtMs { get; }

    IAccessView AccessControl { get; }

    IQuotasView Quotas { get; }

    ISessionsView Sessions { get; }

    /// <summary>Returns the read-only interface that a module has registered for its part of the state.</summary>
    /// <exception cref="System.InvalidOperationException">No module has registered this view.</exception>
    TView GetView<TView>()
        where TView : class;

    /// <summary>Finds the result of an earlier request by its session or by its idempotency key.</summary>
    /// <remarks>
    /// A member that catches up from a snapshot never executes the commands that the snapshot includes. Its clients may
    /// still be waiting for some of those commands. The member calls this method to get the results. The method checks
    /// the principal's current permissions.
    /// </remarks>
    /// <returns>False if the state does not have the result. The request may still have taken effect.</returns>
    bool TryFindStoredResult(
        SessionRequestId? sessionRequestId,
        Command command,
        Principal principal,
        out CommandResult result
    );
}
