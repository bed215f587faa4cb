using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>
/// Supplies the two parts of a log backend. The <see cref="ILogBackend"/> makes the decisions and performs no I/O. The
/// <see cref="ILogBackendDriver"/> performs the I/O.
/// </summary>
internal interface ILogBackendProvider
{
    ILogBackendFactory Factory { get; }

    /// <summary>The servers of an external backend. Empty if the members replicate the log themselves.</summary>
    IReadOnlyList<string> Endpoints { get; }

    /// <summary>
    /// Connects a member that belongs to no cluster to the external log. Returns null if the members store the log.
    /// </summary>
    IExternalLog? OpenExternalLog(ExternalLogContext context) => null;

    /// <summary>Ends the log of a cluster permanently, so that none of its members applies another command.</summary>
    /// <returns>An error message, or null if the cluster is terminated.</returns>
    Task<string?> TerminateClusterAsync(Guid clusterId, TimeProvider clock) =>
        Task.FromResult<string?>(
            "Nothing was changed. Only a cluster on etcd can be terminated. On Raft, run 'ordo-retire' on each machine."
        );

    /// <summary>
    /// Starts the driver. Call this method after the member has loaded its state from disk, and before its event loop
    /// starts.
    /// </summary>
    /// <param name="context">The parts of the member that the driver may use.</param>
    /// <param name="recovered">
    /// The data that the member loaded from disk. The driver must not keep it, because it can be very large and the
    /// event loop changes the state in it.
    /// </param>
    ILogBackendDriver StartDriver(LogBackendContext context, RecoveredState recovered);
}

/// <summary>Keeps reporting which cluster an external log holds, until it is disposed.</summary>
internal interface IExternalLog : IAsyncDisposable
{
    /// <summary>Carries out <see cref="LifecycleEffect.CreateExternalLog"/> in the background.</summary>
    void BeginCreate(ClusterProposal proposal);
}

/// <summary>The parts of a member that an <see cref="IExternalLog"/> may use.</summary>
/// <param name="SelfId">The ID of this member.</param>
/// <param name="Report">Receives the result of each read. It can be called from any thread.</param>
/// <param name="FailMember">Stops the member because of a failure.</param>
/// <param name="Clock">The member's clock.</param>
/// <param name="Logger">The member's logger.</param>
internal sealed record ExternalLogContext(
    MemberId SelfId,
    Action<ExternalLogState> Report,
    Action<Exception> FailMember,
    TimeProvider Clock,
    ILogger Logger
);

/// <summary>Performs the I/O that an <see cref="ILogBackend"/> requests.</summary>
internal interface ILogBackendDriver : IAsyncDisposable
{
    /// <summary>
    /// Starts the I/O that the backend requested in one iteration of the event loop. This method runs on the event
    /// loop, so it must not block.
    /// </summary>
    void Execute(MemberEffects effects);
}

/// <summary>The parts of a member that the driver of its log backend may use.</summary>
/// <param name="Options">The settings of the member.</param>
/// <param name="LocalHandshake">The handshake message that identifies this member to other members.</param>
/// <param name="StorageThread">Writes the member's write-ahead log.</param>
/// <param name="PeerLinks">Sends messages to other members.</param>
/// <param name="Disk">The data directory, in which a driver may keep a small file of its own.</param>
/// <param name="PostInput">Queues an input for the member. It can be called from any thread.</param>
/// <param name="FailMember">Stops the member because of a failure.</param>
/// <param name="Logger">The member's logger.</param>
internal sealed record LogBackendContext(
    OrdoMemberOptions Options,
    Handshake LocalHandshake,
    StorageThread StorageThread,
    PeerLinks PeerLinks,
    IDisk Disk,
    Action<MemberInput> PostInput,
    Action<Exception> FailMember,
    ILogger Logger
)
{
    public TimeProvider Clock => Options.Clock;
}
