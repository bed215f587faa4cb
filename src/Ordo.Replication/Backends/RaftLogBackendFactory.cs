using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The default log backend, in which the members replicate the log themselves with Raft.</summary>
public sealed class RaftLogBackendFactory : ILogBackendFactory
{
    private RaftLogBackendFactory() { }

    public static RaftLogBackendFactory Instance { get; } = new();

    public string Name => ClusterConfiguration.DefaultLogBackendName;

    public bool StoresLogLocally => true;

    public string? LeaderTransferRejection => null;

    public string DescribeBarrierTimeout(TimeSpan timeout) =>
        $"No quorum answered this member within {timeout.TotalMilliseconds} ms, so the member cannot serve requests. "
        + "GET /v1/cluster shows which other members it can reach.";

    public ILogBackend Create(LogBackendSetup setup) => new RaftLogBackend(setup);
}

/// <summary>Lets tests, simulator checkers and the lab inspect the Raft state of a member.</summary>
public static class RaftInspection
{
    extension(Member member)
    {
        /// <summary>Whether the member runs on the Raft backend.</summary>
        public bool UsesRaft => member.LogBackend is RaftLogBackend;

        /// <summary>
        /// The Raft state machine of a member that runs on the Raft backend. Callers must not modify its state.
        /// </summary>
        public RaftMachine Raft => ((RaftLogBackend)member.LogBackend).Raft;
    }
}
