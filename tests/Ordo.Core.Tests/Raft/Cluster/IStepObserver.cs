namespace Ordo.Raft.Tests.Cluster;

/// <summary>Observes every step of every member. The checkers and the trace recorder implement it.</summary>
internal interface IStepObserver
{
    /// <summary>
    /// Handles the end of a step. The Raft machine is in its new state, but the effects have not been carried out.
    /// </summary>
    void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects);

    /// <summary>Called when a linearizable read is requested, before the Raft machine receives the request.</summary>
    void OnReadBarrierRequested(long barrierId) { }

    void OnMemberRestarted(RaftTestMember member) { }
}
