namespace Ordo.Client;

/// <summary>A change of a topic.</summary>
public sealed record TopicUpdate
{
    /// <summary>The limits to set. A property that is null keeps its value.</summary>
    public TopicRetention? Retention { get; init; }

    /// <summary>The limits that no longer apply.</summary>
    public IReadOnlyList<RetentionLimit> Clear { get; init; } = [];

    /// <summary>
    /// How long new idempotency keys are kept, from 1 second to 30 days, or null to keep the value. Existing keys keep
    /// their retention.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }
}
