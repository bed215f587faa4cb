namespace Ordo.Client;

/// <summary>Messages that a consumer has not acknowledged.</summary>
public sealed record ConsumerMessagePage
{
    /// <summary>Gets the messages, in order.</summary>
    public required IReadOnlyList<TopicMessage> Messages { get; init; }

    /// <summary>Gets the ID that acknowledges the whole page, or null if there is nothing to acknowledge.</summary>
    /// <remarks>
    /// During a replay, even a page without messages can have one. It passes over the dead letters of other consumers.
    /// </remarks>
    public string? AckId { get; init; }

    /// <summary>Gets the consumer. Its attempts belong to the first message that is not acknowledged.</summary>
    public required ConsumerInfo Consumer { get; init; }
}
