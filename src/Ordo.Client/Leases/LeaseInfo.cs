namespace Ordo.Client;

/// <summary>A lease that has not ended.</summary>
public sealed record LeaseInfo
{
    /// <summary>The ID of the lease.</summary>
    public long Id { get; init; }

    /// <summary>How long the lease lasts without a keep-alive.</summary>
    public TimeSpan Ttl { get; init; }

    /// <summary>The user who owns the lease, or null if there is no such user.</summary>
    public string? User { get; init; }

    /// <summary>The number of locks that the lease holds or waits for.</summary>
    public int LockCount { get; init; }
}
