namespace Ordo.Raft.Tests.Cluster;

/// <summary>Sees what every turn of every member did: checkers and the trace are such observers.</summary>
internal interface IStepObserver
{
    /// <summary>
    /// The member's turn ended with these effects: its machine is already in the new state, its disk not yet.
    /// </summary>
    void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects);

    /// <summary>A barrier is about to be asked for.</summary>
    void OnReadBarrierRequested(long barrierId) { }

    /// <summary>A member restarted from its disk.</summary>
    void OnMemberRestarted(RaftTestMember member) { }
}
