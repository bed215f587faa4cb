namespace Ordo.StateMachine;

/// <summary>The limits beyond which the oldest messages of a topic are trimmed. 0 means no limit.</summary>
/// <param name="RequireCheckpoint">
/// Whether the topic accepts checkpoints (saved application states), and trims only messages that its oldest checkpoint
/// covers. Replicas need the later messages to catch up.
/// </param>
public readonly record struct TopicRetention(
    long MaxMessages = 0,
    long MaxBytes = 0,
    long MaxAgeMs = 0,
    bool RequireCheckpoint = false
)
{
    public string? Validate() =>
        MaxMessages >= 0 && MaxBytes >= 0 && MaxAgeMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
            ? null
            : "A topic's retention limits (message count, total bytes and message age) must be 0 or more. "
                + "The age limit must be at most "
                + $"{CommandCodec.MaxUnixTimeMs} milliseconds. Use 0 for no limit.";
}
