namespace Ordo.Client;

/// <summary>The usage and the limit of one quota.</summary>
public sealed record QuotaInfo
{
    /// <summary>
    /// The user to whom the usage and the limit apply, or null for the whole cluster. It is <c>(none)</c> for data that
    /// no user has created, and <c>(deleted)</c> for the data of all deleted users.
    /// </summary>
    public string? User { get; init; }

    /// <summary>What the quota counts.</summary>
    public QuotaKind Resource { get; init; }

    /// <summary>How many items of the resource exist, such as how many sequences.</summary>
    public long Count { get; init; }

    /// <summary>How many items the quota allows, or null if it does not limit their number.</summary>
    public long? MaxCount { get; init; }

    /// <summary>The disk space for the disk quotas, keys, registers and messages, and else the memory.</summary>
    public long Bytes { get; init; }

    /// <summary>The maximum number of bytes, or null if the resource has no such limit of its own.</summary>
    public long? MaxBytes { get; init; }

    /// <summary>The usage relative to the limit, or 0 without a limit. It can exceed 100.</summary>
    public double UsedPercent { get; init; }
}

/// <summary>What a quota counts.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum QuotaKind
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>All data in memory.</summary>
    Memory = 1,

    /// <summary>
    /// The same usage, with the lower limit at which topics, the tree and the keys of plain sequences are rejected.
    /// </summary>
    LowPriorityMemory = 2,

    /// <summary>Users.</summary>
    Users = 3,

    /// <summary>The series of the register that has the most.</summary>
    Series = 4,

    /// <summary>Sequences.</summary>
    Sequences = 5,

    /// <summary>The idempotency keys of plain sequences and topics.</summary>
    Keys = 6,

    /// <summary>The entries of registers.</summary>
    Registers = 7,

    /// <summary>Client sessions.</summary>
    Sessions = 8,

    /// <summary>The responses that client sessions store for retries.</summary>
    Responses = 9,

    /// <summary>Topics.</summary>
    Topics = 10,

    /// <summary>Consumers and skipped messages.</summary>
    Consumers = 11,

    /// <summary>Messages and checkpoints.</summary>
    Messages = 12,

    /// <summary>Leases.</summary>
    Leases = 13,

    /// <summary>Locks.</summary>
    Locks = 14,

    /// <summary>The nodes of the tree.</summary>
    Tree = 15,

    /// <summary>The history on disk, which consists of registers, idempotency keys, messages and checkpoints.</summary>
    Disk = 16,

    /// <summary>
    /// The same usage, with the lower limit at which messages and expiring keys are rejected.
    /// </summary>
    LowPriorityDisk = 17,

    /// <summary>The records of the audit log.</summary>
    Audit = 18,
}
