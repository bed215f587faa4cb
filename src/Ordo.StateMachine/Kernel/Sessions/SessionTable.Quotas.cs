using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Decides what happens when the quota for sessions or for stored responses is full.</summary>
/// <remarks>
/// A killed process leaves its sessions behind, so a command may evict sessions. Eviction cannot cause a second
/// execution, because a session ID is never reused and a request in an unknown session is not executed.
/// </remarks>
internal sealed partial class SessionTable
{
    /// <summary>
    /// Frees space for a new session if it would exceed a quota. The least recently used session of the user who has
    /// the most sessions is evicted. If the sender has exceeded its own limit, one of the sender's sessions is evicted
    /// instead.
    /// </summary>
    /// <remarks>
    /// One eviction is enough even if the usage is far above the limit. The new session only takes the place of the
    /// evicted one, so the usage does not grow. Nothing is evicted for a sender that holds less than
    /// <see cref="StateLimits.GuaranteedSessionBytesPerUser"/>.
    /// </remarks>
    private void FreeSpaceForSession(CommandContext context)
    {
        var needed = MemoryFootprint.PerSession;
        if (
            !_byOwnerId.TryGetValue(context.OwnerUserId, out var sender)
            || sender.Count * needed.MemoryBytes < limits.GuaranteedSessionBytesPerUser
            || quotas.CheckQuota(QuotaResource.Sessions, context.User, needed) is not { } rejection
        )
        {
            return;
        }

        // If the sender has exceeded the limit that an admin has set for it, only evicting one of its own sessions
        // helps. Otherwise, choose the user with the most sessions. The user's ID breaks a tie, so that all members
        // choose the same one.
        var owner =
            rejection.GetPayload<ExceededQuota>().Scope == QuotaScope.User
                ? sender
                : _byOwnerId.MaxBy(static entry => (entry.Value.Count, entry.Key)).Value;
        Remove(owner.LeastRecentlyUsed!);
    }

    /// <summary>
    /// Returns a rejection if there is no space to store the response of a new request. The session's later requests
    /// are then rejected too, until the client has retried that request successfully or given it up. This keeps them in
    /// order.
    /// </summary>
    private CommandResult? Throttle(Session session, ulong number, CommandContext context)
    {
        var throttledNumber = session.Row.ThrottledRequestNumber;
        if (throttledNumber >= session.Row.LowestPendingRequestNumber && number > throttledNumber)
        {
            var scope = context.User is { HasQuota: true } ? QuotaScope.User : QuotaScope.Cluster;
            return new ExceededQuota(QuotaResource.Responses, scope).ToResult();
        }

        var rejection = FreeSpaceForResponse(session, number, context);
        if (rejection is not null || number == throttledNumber)
        {
            var row = session.Row with { ThrottledRequestNumber = rejection is null ? 0 : number };
            session.Update(row);
        }

        return rejection;
    }

    /// <summary>
    /// Frees space for a response by evicting the same user's idle sessions that still store responses. Returns a
    /// rejection if that frees too little.
    /// </summary>
    private CommandResult? FreeSpaceForResponse(Session session, ulong number, CommandContext context)
    {
        // The size of the response is not known before the command runs. The stored responses can therefore exceed
        // their limit by one response.
        var needed = MemoryFootprint.ForStoredResponse(recordLength: 0);
        var owner = session.Owner;
        var remainingEvictions = limits.MaxSessionsEvictedPerCommand;
        while (
            owner.ResponseBytes >= limits.GuaranteedSessionBytesPerUser
            && quotas.CheckQuota(QuotaResource.Responses, context.User, needed) is { } rejection
        )
        {
            if (remainingEvictions == 0 || FindIdleResponseHolder(owner, context.ClusterTimeMs) is not { } idle)
            {
                // Nothing more can be evicted. If the session stores responses to earlier requests, the client can free
                // space by acknowledging them, so reject this request. Otherwise, check it against a higher limit. Each
                // client can then still complete one request at a time while a burst fills the quota.
                var bytesOnly = needed with { RecordCount = 0 };
                return session.HasResponseBelow(number)
                    ? rejection
                    : quotas.CheckQuota(QuotaResource.Responses, context.User, bytesOnly, Budget.LimitPercent);
            }

            Remove(idle);
            remainingEvictions--;
        }

        return null;
    }

    private Session? FindIdleResponseHolder(UserSessions owner, long timeMs) =>
        owner.LeastRecentlyUsedWithResponses is { } oldest
        && timeMs - oldest.Row.LastUsedAtMs > limits.SessionIdleAfterMs
            ? oldest
            : null;
}
