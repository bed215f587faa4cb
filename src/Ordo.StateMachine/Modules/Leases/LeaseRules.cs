using System;

namespace Ordo.StateMachine;

/// <summary>The limits of leases. Each method returns an error message, or null if the value is valid.</summary>
public static class LeaseRules
{
    public const long MinTtlMs = 1000;
    public const long MaxTtlMs = 60 * 60 * 1000;
    public const int MaxLeasesPerRenewal = 1000;

    /// <summary>The length of a SHA-256 hash in bytes.</summary>
    public const int PasswordHashLength = 32;

    /// <summary>The lowest ID for a <see cref="GrantLeaseWithIdCommand"/>. Log positions stay far below it.</summary>
    public const ulong MinRandomId = 1UL << 62;

    public static string? ValidateRandomId(ulong id) =>
        id is >= MinRandomId and <= long.MaxValue ? null : "A random lease ID must be from 2^62 to 2^63 - 1.";

    public static string? ValidateTtl(long ttlMs) =>
        ttlMs is >= MinTtlMs and <= MaxTtlMs ? null : "The TTL of a lease must be from 1 second to 1 hour.";

    public static string? ValidatePasswordHash(ReadOnlyMemory<byte> hash) =>
        hash.Length == PasswordHashLength ? null : $"A password hash must be {PasswordHashLength} bytes long.";
}
