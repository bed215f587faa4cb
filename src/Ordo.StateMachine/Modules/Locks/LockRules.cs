using System.Text;

namespace Ordo.StateMachine;

/// <summary>The limits of locks. Each method returns an error message, or null if the value is valid.</summary>
public static class LockRules
{
    public const int MaxHolders = 1000;
    public const int MaxValueBytes = 1024;
    public const long MaxHoldAtLeastMs = 30 * 24 * 60 * 60 * 1000L;

    /// <summary>How many locks a lease can hold or wait for. Ending the lease removes them all in one step.</summary>
    public const int MaxClaimsPerLease = 10_000;

    /// <summary>How many reservations one sweep removes.</summary>
    public const int MaxReservationsPerSweep = 256;

    public static string? ValidateName(string name) => ResourceNameRules.Validate(name, subject: "lock");

    public static string? ValidateLimit(int limit) =>
        limit is > 0 and <= MaxHolders ? null : $"The limit of a lock must be 1 to {MaxHolders} holders, not {limit}.";

    public static string? ValidateHoldAtLeast(long ms) =>
        ms is >= 0 and <= MaxHoldAtLeastMs ? null : "The minimum time to hold a lock must be from 0 to 30 days.";

    public static string? ValidateValue(string value) =>
        Encoding.UTF8.GetByteCount(value) <= MaxValueBytes
            ? null
            : $"The value of a lock must be at most {MaxValueBytes} bytes in UTF-8.";
}
