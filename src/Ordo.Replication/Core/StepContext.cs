using Ordo.Primitives;

namespace Ordo.Replication;

/// <summary>What all parts of a <see cref="Member"/> share: its options, and the time and effects of a step.</summary>
internal sealed class StepContext(MemberOptions options, Instant start)
{
    public MemberOptions Options { get; } = options;

    public MemberId Self => Options.RaftOptions.Self;

    /// <summary>The time of the current step. It does not advance during the step.</summary>
    public Instant Now { get; set; } = start;

    /// <summary>Collects the I/O and the results of the current step. Every step reuses this object.</summary>
    public MemberEffects Effects { get; } = new();

    /// <summary>When the member next runs its periodic tasks, and sends its status to its peers.</summary>
    public Instant NextStatusAt { get; set; } = start;

    public bool IsStatusDue => Now >= NextStatusAt;

    /// <summary>Sends the status without waiting for the interval, because something in it has changed.</summary>
    public void SendStatusSoon() => NextStatusAt = Now;
}
