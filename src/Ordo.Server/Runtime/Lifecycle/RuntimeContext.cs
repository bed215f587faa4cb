using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.FlowControl;
using Ordo.Server.Options;

namespace Ordo.Server.Runtime;

/// <summary>
/// The objects that the runtime classes of one member share. They live as long as the <see cref="MemberHost"/>.
/// </summary>
internal sealed record RuntimeContext(
    OrdoMemberOptions Options,
    MemberDirectory Directory,
    MemberMetrics Metrics,
    WaitingReads WaitingReads,
    ReadScheduler Reads,
    ILogger Logger
)
{
    public TimeProvider Clock => Options.Clock;

    /// <summary>The listeners from <see cref="MemberHost.AddStateListener"/>.</summary>
    public List<IStateListener> AddedListeners { get; } = [];

    /// <summary>Runs on the event loop after the leader or the availability of the log has changed.</summary>
    public Action? OnRoleChanged { get; init; }

    /// <summary>Reads the time for one step of the event loop.</summary>
    public StepTime ReadStepTime()
    {
        var unixMs = Math.Max(0, Clock.GetUtcNow().ToUnixTimeMilliseconds());
        var time = new StepTime(Clock.GetInstant(), unixMs);
        if (Options.UsesWallClockForClusterTime)
        {
            return time with { ClusterClockInstant = new Instant(unixMs * TimeSpan.MicrosecondsPerMillisecond) };
        }

        return time;
    }
}
