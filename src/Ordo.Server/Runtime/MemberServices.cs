using Microsoft.Extensions.Logging;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>What the classes of one member's runtime share for as long as its host exists.</summary>
internal sealed record MemberServices(
    MemberHostOptions Options,
    MemberDirectory Directory,
    StepClock Clock,
    MemberMetrics Metrics,
    WaitingReads WaitingReads,
    ILogger Logger
);
