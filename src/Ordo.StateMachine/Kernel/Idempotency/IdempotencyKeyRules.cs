using System;

namespace Ordo.StateMachine;

/// <summary>
/// Validates idempotency keys and their retention times. Each check returns an error message, or null if the value is
/// valid.
/// </summary>
public static class IdempotencyKeyRules
{
    public const int MaxLength = 200;

    /// <summary>
    /// How long a new sequence keeps idempotency keys by default. This is long enough for a client to retry after a
    /// weekend.
    /// </summary>
    public const long DefaultRetentionMs = 7 * DayMs;

    public const long MinRetentionMs = 1000;

    public const long MaxRetentionMs = 30 * DayMs;

    private const long DayMs = 24L * 60 * 60 * 1000;

    private const char MinVisibleChar = '!';
    private const char MaxVisibleChar = '~';

    public static string? Validate(string? key) =>
        key is { Length: > 0 and <= MaxLength }
        && !key.AsSpan().ContainsAnyExceptInRange(MinVisibleChar, MaxVisibleChar)
            ? null
            : "An idempotency key must be 1 to 200 visible ASCII characters (! to ~, no space).";

    public static string? ValidateRetention(long milliseconds) =>
        milliseconds is >= MinRetentionMs and <= MaxRetentionMs
            ? null
            : "The retention of idempotency keys must be 1000 to 2592000000 milliseconds (1 second to 30 days).";

    internal static bool IsValid(ReadOnlySpan<byte> key) =>
        key.Length is > 0 and <= MaxLength && !key.ContainsAnyExceptInRange((byte)MinVisibleChar, (byte)MaxVisibleChar);
}
