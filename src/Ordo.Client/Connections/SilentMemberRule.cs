using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Decides when a client leaves a member that owes it a reply and has been silent for a short time.</summary>
/// <remarks>
/// A machine that loses power closes no connections, so its clients only notice silence. A slow link, a long upload
/// and a pause of the client look the same. The client therefore does not judge the member itself. It asks the other
/// members, and moves only if the cluster has gone on without that member.
/// </remarks>
internal static class SilentMemberRule
{
    /// <summary>
    /// The silence after which the client asks. It is just below the shortest default election timeout.
    /// </summary>
    public static readonly TimeSpan MinSilence = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Returns the time until the client asks again. It grows with the silence, so that the clients of an overloaded
    /// cluster add little to its load.
    /// </summary>
    public static TimeSpan GetInquiryInterval(TimeSpan silence) => silence / 8;

    /// <summary>
    /// Returns whether the status from another member shows that the cluster has left the silent one.
    /// </summary>
    /// <remarks>
    /// Every working member reports a new term as soon as it learns of the new leader. A member with an older term has
    /// therefore missed an election. If the silent member was not the leader, or the log backend has none, there is no
    /// election. The cluster then reports the member as unreachable about a second later.
    /// </remarks>
    public static bool HasClusterLeft(uint silentMemberId, Cluster status)
    {
        var silent = status.Members.FirstOrDefault(member => member.Id == silentMemberId);
        if (silent is null || status.Backend is not { Healthy: true })
        {
            return false;
        }

        var hasOtherLeader = status.HasLeader && status.Leader != silentMemberId;
        var hasMissedElection = hasOtherLeader && silent.HasTerm && silent.Term < status.Term;
        return hasMissedElection || silent.Role == Protocol.V1.MemberRole.Unreachable;
    }
}
