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

    public static string? ValidateTtl(long ttlMs) =>
        ttlMs is >= MinTtlMs and <= MaxTtlMs ? null : "The TTL of a lease must be from 1 second to 1 hour.";

    public static string? ValidatePasswordHash(ReadOnlyMemory<byte> hash) =>
        hash.Length == PasswordHashLength ? null : $"A password hash must be {PasswordHashLength} bytes long.";
}
