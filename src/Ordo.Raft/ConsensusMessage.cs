using System;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>The role of a member in the current term.</summary>
public enum ConsensusRole
{
    /// <summary>Replicates the leader's log.</summary>
    Follower,

    /// <summary>Knows no leader, and tries to win an election.</summary>
    Candidate,

    /// <summary>Accepts proposals and appends them to the log.</summary>
    Leader,
}

/// <summary>The base type of the consensus protocol's messages.</summary>
public abstract record ConsensusMessage : PeerMessage;

/// <summary>
/// A Raft invariant was violated because of a memory error, a disk error or a bug. The member must stop.
/// </summary>
public sealed class RaftInvariantException(string message) : Exception(message);
