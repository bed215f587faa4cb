namespace Ordo.Systems.FileSystem.Core;

internal enum LeaderPhase
{
    AwaitingQuorum,
    Discovery,
    Synchronization,
    Broadcast,
}

/// <summary>The state that the three phases of one <see cref="ZabLeader"/> share.</summary>
internal sealed class LeaderState(FilesNodeContext context)
{
    public LeaderPhase Phase { get; set; }

    /// <summary>The epoch of this leader, or 0 until it has proposed one.</summary>
    public long Epoch { get; set; }

    /// <summary>The number of the latest heartbeat.</summary>
    public long HeartbeatNumber { get; set; }

    /// <summary>Why this server must stop leading, or null.</summary>
    public string? ResignationReason { get; set; }

    /// <summary>The connected followers by server number, including this server's own follower.</summary>
    public SortedDictionary<int, FollowerSession> Sessions { get; } = [];

    /// <summary>The servers that do not follow this leader at the moment.</summary>
    public IEnumerable<int> DisconnectedPeers => context.PeerNumbers.Where(peer => !Sessions.ContainsKey(peer));

    /// <summary>
    /// Sends a message to every follower that has reached at least <paramref name="minimumStage"/>. The other followers
    /// catch up later, during their synchronization.
    /// </summary>
    public void SendToFollowers(LeaderMessage message, FollowerStage minimumStage)
    {
        foreach (var session in Sessions.Values.Where(session => session.Stage >= minimumStage))
        {
            context.Send(session.ServerNumber, message);
        }
    }

    public bool HasSynchronizedQuorum(Func<FollowerSession, bool> condition) =>
        Sessions.Values.Count(session => session.Stage == FollowerStage.Synchronized && condition(session))
        >= context.QuorumSize;
}
