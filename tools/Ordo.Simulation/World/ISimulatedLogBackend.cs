using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>A simulated external service that stores the log, so that the members do not run Raft.</summary>
internal interface ISimulatedLogBackend
{
    /// <summary>
    /// The factory that creates the member's side of the log backend, which is the same code as in production.
    /// </summary>
    ILogBackendFactory Factory { get; }

    /// <summary>
    /// Connects a member to the simulated log service. Returns a callback that performs the I/O that each step of the
    /// member's event loop requests.
    /// </summary>
    Action<MemberEffects> StartDriver(MemberProcess process, RecoveredState recovered);
}
