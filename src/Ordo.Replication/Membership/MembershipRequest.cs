using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>The requests that a follower forwards to its leader.</summary>
/// <remarks><c>peer.proto</c> uses the same numeric values.</remarks>
public enum MembershipRequestKind
{
    TransferLeadership,
    AddVoter,
    AddLearner,
    Promote,
    Remove,
    Replace,
}

/// <summary>An operator's request to change the members or the leader.</summary>
/// <param name="MemberNumber">The member that the request names, or 0.</param>
/// <param name="Address">The peer address of a member to add, as <c>host:port</c>.</param>
public sealed record MembershipRequest(MembershipRequestKind Kind, int MemberNumber = 0, string Address = "");

/// <summary>A request that a follower passes to the leader. It is never resent, so it runs at most once.</summary>
/// <param name="Id">A random number, which the reply repeats.</param>
/// <param name="Principal">The client, whose permission the leader checks again before it changes the members.</param>
public sealed record ForwardedMembershipRequest(long Id, Principal Principal, MembershipRequest Request) : PeerMessage;

/// <summary>The leader's reply to a <see cref="ForwardedMembershipRequest"/>. A leadership transfer has none.</summary>
/// <param name="MemberNumber">The member that was added or changed.</param>
/// <param name="Failure">Why the request failed, or null.</param>
public sealed record MembershipReply(long Id, int MemberNumber, Failure? Failure) : PeerMessage;
