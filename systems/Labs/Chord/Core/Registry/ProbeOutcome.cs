namespace Ordo.Systems.Labs.Chord.Core.Registry;

/// <summary>The result of requesting a node's ID.</summary>
internal abstract record ProbeOutcome
{
    private ProbeOutcome() { }

    public sealed record RespondedWithId(int Id) : ProbeOutcome;

    /// <summary>A server responded with an error instead of an ID.</summary>
    public sealed record RespondedWithoutId : ProbeOutcome;

    /// <summary>The connection could not be established or was lost.</summary>
    public sealed record ConnectionFailed : ProbeOutcome;

    public sealed record TimedOut : ProbeOutcome;
}
