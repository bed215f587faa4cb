namespace Ordo.Client;

/// <summary>The settings of a new topic.</summary>
public sealed record TopicOptions
{
    /// <summary>When old messages are trimmed, or null to keep all of them.</summary>
    public TopicRetention? Retention { get; init; }

    /// <summary>
    /// How long idempotency keys are kept, from 1 second to 30 days. Null means 7 days for a new topic, and accepts
    /// the current value of an existing one.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }
}
