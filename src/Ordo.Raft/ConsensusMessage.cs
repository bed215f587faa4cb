using System;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>What a member does in its term.</summary>
public enum ConsensusRole
{
    /// <summary>Takes the order from a leader.</summary>
    Follower,

    /// <summary>Looks for a leader, or tries to become it.</summary>
    Candidate,

    /// <summary>Orders the commands.</summary>
    Leader,
}

/// <summary>A message between the same order protocol on two members. One sealed record per kind.</summary>
public abstract record ConsensusMessage : PeerMessage;

/// <summary>
/// A rule that the protocol rests on does not hold: memory, disk or code is broken, and the member must stop.
/// </summary>
public sealed class RaftInvariantException(string message) : Exception(message);
