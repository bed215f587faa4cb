namespace Ordo.Client;

/// <summary>The name prefixes on which a user has each permission. An empty prefix matches all names.</summary>
public sealed record UserPermissions
{
    /// <summary>Where the user may read sequences and topics.</summary>
    public IReadOnlyList<string> Read { get; init; } = [];

    /// <summary>Where the user may also request IDs and publish messages.</summary>
    public IReadOnlyList<string> Write { get; init; } = [];

    /// <summary>
    /// Where the user may also change and remove sequences and topics. An admin on all names administers the cluster.
    /// </summary>
    public IReadOnlyList<string> Admin { get; init; } = [];
}

/// <summary>A user of a cluster.</summary>
/// <param name="Name">The name of the user.</param>
/// <param name="HasToken">Whether the user has a token. Without one, the user needs a client certificate.</param>
/// <param name="Permissions">What the user may do.</param>
/// <param name="QuotaPercent">The share of each quota that the user may use, from 1 to 100.</param>
public sealed record UserInfo(string Name, bool HasToken, UserPermissions Permissions, int QuotaPercent);

/// <summary>The usage and the limit of one quota.</summary>
/// <param name="User">The user whose share this is, or null for the whole cluster.</param>
/// <param name="Resource">What is limited, such as <c>sequences</c>, <c>keys</c> or <c>messages</c>.</param>
/// <param name="Count">The number of records in use.</param>
/// <param name="MaxCount">The maximum number of records.</param>
/// <param name="Bytes">The memory in use, in bytes.</param>
/// <param name="MaxBytes">The maximum memory, in bytes.</param>
public sealed record QuotaInfo(string? User, string Resource, long Count, long MaxCount, long Bytes, long MaxBytes);

/// <summary>Something that issues no numbers after a restore, until it is released.</summary>
/// <param name="Sequence">The sequence, or null for the fence on all names that the backup does not know.</param>
/// <param name="PeriodStart">
/// The first day of the fenced period. It is null for a sequence without a format, and for the fence on the periods of
/// a register that the backup does not know.
/// </param>
/// <param name="NeedsLastNumber">Whether only stating the last number in use releases this fence.</param>
/// <param name="BackupTime">The time of the backup. Numbers that were issued later are unknown to the cluster.</param>
public sealed record FenceInfo(
    string? Sequence,
    DateOnly? PeriodStart,
    bool NeedsLastNumber,
    DateTimeOffset BackupTime
);
