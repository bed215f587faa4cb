using System;

namespace Ordo.StateMachine;

/// <summary>
/// What topics, messages and checkpoints may be. A check gives one line that says what is wrong, or null.
/// </summary>
public static class TopicRules
{
    /// <summary>The longest message, in bytes: with its type and its key it fits into one command.</summary>
    public const int MaxMessageBytes = 1_000_000;

    /// <summary>The most messages that are published at once.</summary>
    public const int MaxMessagesPerPublish = 1000;

    /// <summary>The longest checkpoint, in bytes.</summary>
    public const int MaxCheckpointBytes = 64 * 1024 * 1024;

    /// <summary>The longest part in which a checkpoint comes, in bytes.</summary>
    public const int MaxCheckpointPartBytes = 512 * 1024;

    /// <summary>The maximum number of messages that one read returns.</summary>
    public const int MaxPageMessages = 1000;

    private const int MaxContentTypeLength = 200;

    public static string? ValidateName(string? name) => ResourceNameRules.Validate(name, "topic");

    public static string? ValidateConsumerName(string? name) => ResourceNameRules.Validate(name, "consumer");

    public static string? ValidateContentType(string? type) =>
        type is { Length: <= MaxContentTypeLength } && !type.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? null
            : "A message's type must be at most 200 visible ASCII characters, such as text/plain.";

    public static string? ValidateMessageSize(long bytes) =>
        bytes <= MaxMessageBytes ? null : $"A message must be at most {MaxMessageBytes} bytes, not {bytes}.";

    public static string? ValidateOffset(long offset) =>
        offset >= 1 ? null : "An offset must be 1 to 9223372036854775807.";

    internal static bool IsValidContentType(ReadOnlySpan<byte> type) =>
        type.Length <= MaxContentTypeLength && !type.ContainsAnyExceptInRange((byte)' ', (byte)'~');
}

/// <summary>What lets a topic's oldest messages go: too many, too many bytes, too old. 0 is no limit.</summary>
/// <remarks>
/// A message goes when a newer one comes or its time is over, never one that the older of two checkpoints leaves out.
/// </remarks>
/// <param name="RequireCheckpoint">Whether none goes before a checkpoint covers it, also before there is one.</param>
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
            : "A topic's limits must be 0 (none) or more: messages, bytes, and an age in milliseconds.";
}
