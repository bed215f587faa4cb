namespace Ordo.Chord.Core.Registry;

/// <summary>What came of asking a node who it is.</summary>
internal abstract record ProbeOutcome
{
    private ProbeOutcome() { }

    public sealed record RespondedWithId(int Id) : ProbeOutcome;

    /// <summary>Somebody answered and did not say an id.</summary>
    public sealed record RespondedWithoutId : ProbeOutcome;

    /// <summary>Nobody listens there, or the connection broke.</summary>
    public sealed record ConnectionFailed : ProbeOutcome;

    /// <summary>No answer within the time for it.</summary>
    public sealed record TimedOut : ProbeOutcome;
}
