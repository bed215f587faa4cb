using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>A simulated external service that stores the log, so that the members do not run Raft.</summary>
internal interface ISimulatedLogBackend
{
    /// <summary>
    /// Creates the code through which a member uses the log service. Production members run the same code.
    /// </summary>
    ILogBackendFactory Factory { get; }

    /// <summary>
    /// Connects a member to the simulated log service. Returns a callback to run after each step of the member's event
    /// loop. The callback performs the I/O that the step requested.
    /// </summary>
    Action<MemberEffects> StartDriver(MemberProcess process, RecoveredState recovered);
}
