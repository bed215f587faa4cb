using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>A simulated external service that stores the log, so that the members do not run Raft.</summary>
internal interface ISimulatedLogBackend
{
    /// <summary>Creates the production code of the backend.</summary>
    ILogBackendFactory Factory { get; }

    /// <summary>Connects a member to the service. The result performs the I/O of each of the member's steps.</summary>
    Action<MemberEffects> StartDriver(MemberProcess process, RecoveredState recovered);
}
