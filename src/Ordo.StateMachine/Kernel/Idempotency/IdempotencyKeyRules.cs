using System;
using System.Text;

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

    /// <summary>Marks a key that a program generates only for its own immediate retries.</summary>
    public const string ShortLivedPrefix = "ordo-retry-";

    /// <summary>The longest time for which a key with the <see cref="ShortLivedPrefix"/> is kept.</summary>
    public const long ShortLivedRetentionMs = 60 * 60 * 1000;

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

    /// <summary>Returns how long a key is kept, given the retention of its sequence or topic.</summary>
    internal static long GetRetentionMs(ReadOnlySpan<byte> key, long configuredMs)
    {
        var isShortLived =
            key.Length >= ShortLivedPrefix.Length && Ascii.Equals(key[..ShortLivedPrefix.Length], ShortLivedPrefix);
        return isShortLived ? Math.Min(configuredMs, ShortLivedRetentionMs) : configuredMs;
    }

    internal static bool IsValid(ReadOnlySpan<byte> key) =>
        key.Length is > 0 and <= MaxLength && !key.ContainsAnyExceptInRange((byte)MinVisibleChar, (byte)MaxVisibleChar);
}
