namespace Ordo.Client;

/// <summary>The settings of a new topic.</summary>
public sealed record TopicOptions
{
    /// <summary>When old messages are trimmed, or null to keep all of them.</summary>
    public TopicRetention? Retention { get; init; }
}
