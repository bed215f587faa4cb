using System.Collections.Generic;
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
    /// If a new session does not fit, evicts the longest idle session of a user who has more, or else that of the user
    /// who wants it. Returns a rejection if no session can be evicted.
    /// </summary>
    /// <remarks>
    /// One eviction is enough even far above a limit, because the command then does not increase the usage.
    /// </remarks>
    private CommandResult? FreeSpaceForSession(CommandContext context)
    {
        var owner = _byOwnerId.GetValueOrDefault(context.OwnerUserId);
        var ownedBytes = (owner?.Count ?? 0) * MemoryFootprint.PerSession.MemoryBytes;
        var rejection = CheckQuota(QuotaResource.Sessions, context.User, ownedBytes, MemoryFootprint.PerSession);
        if (rejection?.Payload is not ExceededQuota exceeded)
        {
            return rejection;
        }

        var foreign = FindForeignSessionToEvict(exceeded, owner?.Count ?? 0, context.ClusterTimeMs);
        if ((foreign ?? owner?.LeastRecentlyUsed) is not { } evicted)
        {
            return rejection;
        }

        Remove(evicted);
        return null;
    }

    /// <summary>Returns a session of the user who has the most, if evicting it makes the shares more equal.</summary>
    private Session? FindForeignSessionToEvict(ExceededQuota exceeded, int ownCount, long timeMs)
    {
        // The sessions of other users cannot free space below a limit that an admin has set for this user.
        if (exceeded.Scope != QuotaScope.Cluster)
        {
            return null;
        }

        // At the maximum count, the user with the most sessions has more than an equal share. But memory can be
        // full of other data. Filling it must not let a user evict sessions that others are using.
        return _byOwnerId
            .Values.Where(owner => owner.Count > ownCount + 1)
            .Select(owner => owner.LeastRecentlyUsed!)
            .Where(session => exceeded.IsMaxCount || timeMs - session.Row.LastUsedAtMs > limits.SessionAbandonedAfterMs)
            .MaxBy(session => (session.Owner.Count, session.Row.OwnerUserId));
    }

    /// <summary>Returns a rejection if a new request must wait for space or for an earlier request.</summary>
    private CommandResult? Throttle(Session session, ulong number, CommandContext context)
    {
        var throttledNumber = session.Row.ThrottledRequestNumber;
        if (throttledNumber >= session.Row.LowestPendingRequestNumber && number > throttledNumber)
        {
            var scope = context.User is { EffectiveQuotaPercent: < 100 } ? QuotaScope.User : QuotaScope.Cluster;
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

    /// <summary>Evicts idle sessions that store responses. Returns a rejection if that frees too little.</summary>
    private CommandResult? FreeSpaceForResponse(Session session, ulong number, CommandContext context)
    {
        // The size of the response is not known before the command runs. The stored responses can therefore exceed
        // their limit by one response.
        var needed = MemoryFootprint.ForStoredResponse(recordLength: 0);
        var owner = session.Owner;
        var remainingEvictions = limits.MaxSessionsEvictedPerCommand;
        while (CheckQuota(QuotaResource.Responses, context.User, owner.ResponseBytes, needed) is { } rejection)
        {
            if (remainingEvictions == 0 || FindIdleResponseHolder(owner, context.ClusterTimeMs) is not { } idle)
            {
                // The oldest request of a session has a higher priority. Each client can then still complete one
                // request at a time while a burst fills the quota.
                var bytesOnly = needed with { RecordCount = 0 };
                return session.HasResponseBelow(number)
                    ? rejection
                    : quotas.CheckQuota(QuotaResource.Responses, context.User, bytesOnly, QuotaPriority.Essential);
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

    private CommandResult? CheckQuota(QuotaResource resource, AccessUser? user, long ownedBytes, QuotaUsage needed) =>
        ownedBytes < limits.GuaranteedSessionBytesPerUser ? null : quotas.CheckQuota(resource, user, needed);
}
