using Microsoft.Extensions.Logging;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// The objects that the runtime classes of one member share. They live as long as the <see cref="MemberHost"/>.
/// </summary>
internal sealed record MemberServices(
    MemberHostOptions Options,
    MemberDirectory Directory,
    StepClock Clock,
    MemberMetrics Metrics,
    WaitingReads WaitingReads,
    ILogger Logger
)
{
    /// <summary>The listeners from <see cref="MemberHost.AddStateListener"/>.</summary>
    public List<IStateListener> AddedListeners { get; } = [];

    /// <summary>Runs on the event loop after the leader or the availability of the log has changed.</summary>
    public Action? OnRoleChanged { get; init; }
}
