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
    public const int MaxBatch = 1000;

    /// <summary>The longest checkpoint, in bytes.</summary>
    public const int MaxCheckpointBytes = 64 * 1024 * 1024;

    /// <summary>The longest part in which a checkpoint comes, in bytes.</summary>
    public const int MaxPartBytes = 512 * 1024;

    private const int MaxTypeLength = 200;

    public static string? CheckName(string? name) => SequenceName.Check(name, "topic");

    public static string? CheckReader(string? name) => SequenceName.Check(name, "reader");

    public static string? CheckType(string? type) =>
        type is { Length: <= MaxTypeLength } && !type.AsSpan().ContainsAnyExceptInRange(' ', '~')
            ? null
            : "A message's type must be at most 200 visible ASCII characters, such as text/plain.";

    public static string? CheckBytes(long bytes) =>
        bytes <= MaxMessageBytes ? null : $"A message must be at most {MaxMessageBytes} bytes, not {bytes}.";

    public static string? CheckOffset(long offset) =>
        offset >= 1 ? null : "An offset must be 1 to 9223372036854775807.";

    internal static bool IsType(ReadOnlySpan<byte> type) =>
        type.Length <= MaxTypeLength && !type.ContainsAnyExceptInRange((byte)' ', (byte)'~');
}

/// <summary>What lets a topic's oldest messages go: too many, too many bytes, too old. 0 is no limit.</summary>
/// <remarks>
/// A message goes when a newer one comes or its time is over, never one that the older of two checkpoints leaves out.
/// </remarks>
/// <param name="OnlyCovered">Whether none goes before a checkpoint covers it, also before there is one.</param>
public readonly record struct TopicLimits(
    long MaxMessages = 0,
    long MaxBytes = 0,
    long MaxAgeMs = 0,
    bool OnlyCovered = false
)
{
    public string? Check() =>
        MaxMessages >= 0 && MaxBytes >= 0 && MaxAgeMs is >= 0 and <= CommandCodec.MaxTimeMs
            ? null
            : "A topic's limits must be 0 (none) or more: messages, bytes, and an age in milliseconds.";
}
