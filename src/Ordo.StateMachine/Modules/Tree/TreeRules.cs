namespace Ordo.StateMachine;

/// <summary>The limits of the tree.</summary>
public static class TreeRules
{
    public const int MaxDataBytes = 1024 * 1024;

    /// <summary>The largest encoded ACL of a node.</summary>
    public const int MaxAclBytes = 1024;

    /// <summary>The most entries in an ACL. Each operation of a transaction may have to check all of them.</summary>
    public const int MaxAclEntries = 20;

    /// <summary>The most operations in a transaction. A member applies all of them in one step.</summary>
    public const int MaxOperations = 2048;

    /// <summary>
    /// The most distinct ancestors of the nodes in a transaction, and of one lease's ephemeral nodes. A command reads
    /// the ACL of each, to decide which watches may see a change.
    /// </summary>
    public const int MaxAncestors = 2500;

    /// <summary>The most nodes that one request can read together with their data.</summary>
    public const int MaxNodesPerRead = 12_000;

    /// <summary>The size limit of a transaction's operations. It leaves space for the rest of the command.</summary>
    public const int MaxTransactionBytes = MaxDataBytes + (32 * 1024);

    /// <summary>The most ephemeral nodes of one lease. The command that ends the lease deletes all of them.</summary>
    public const int MaxEphemeralsPerLease = 2048;

    /// <summary>The most bytes of UTF-8 in the paths of one lease's ephemeral nodes together.</summary>
    public const int MaxEphemeralPathBytesPerLease = 1_000_000;

    /// <summary>The longest TTL of a node, about 35 years. ZooKeeper has the same limit.</summary>
    public const long MaxTtlMs = (1L << 40) - 1;

    /// <summary>The expected version that matches every version of a node.</summary>
    public const int AnyVersion = -1;
}
