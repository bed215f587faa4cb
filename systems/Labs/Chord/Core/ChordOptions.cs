using System.Text;

namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>
/// The settings of a node. All nodes of a ring must use the same ID space and replication factor, but their intervals
/// and timeouts may differ.
/// </summary>
internal sealed record ChordOptions(IdSpace IdSpace)
{
    /// <summary>The maximum size of a value, in UTF-8 bytes. A key and its value must fit into one message.</summary>
    public const int MaxTextBytes = 1024 * 1024;

    /// <summary>The longest key, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 64 * 1024;

    /// <summary>
    /// The maximum number of joining nodes that a node tracks at once. All virtual nodes of a process join at the same
    /// time, so this limit equals the maximum number of virtual nodes per process.
    /// </summary>
    public const int MaxConcurrentJoins = 256;

    public static bool IsKeyOrTextTooLong(string key, string? text) =>
        Encoding.UTF8.GetByteCount(key) > MaxKeyBytes
        || (text is not null && Encoding.UTF8.GetByteCount(text) > MaxTextBytes);

    /// <summary>How many nodes store each key, including its owner. The minimum is 1.</summary>
    public int ReplicationFactor { get; init; } = 3;

    /// <summary>How many successors a node tracks. This should exceed <see cref="ReplicationFactor"/>.</summary>
    /// <remarks>
    /// With a length of 2·log₂N, a ring of N nodes very likely survives the simultaneous failure of half of them
    /// (Stoica et al. 2003, theorem IV.5).
    /// </remarks>
    public int SuccessorListLength { get; init; } = 16;

    /// <summary>How often a node verifies its successor and predecessor.</summary>
    public TimeSpan StabilizeInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan FixFingersInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often a node compares the keys that it owns with the copies on its replicas.</summary>
    public TimeSpan ReplicaSyncInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long a node waits for a response before it resends a request. After the last attempt, the peer is considered
    /// failed.
    /// </summary>
    public TimeSpan ResponseTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How many times a request is sent, including the first attempt.</summary>
    public int MaxRequestAttempts { get; init; } = 2;

    /// <summary>
    /// How long a node may serve its keys after its successor last confirmed that the node owns them.
    /// </summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan OperationTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a node waits for the outcome after it forwards a client's operation to another node. After this time,
    /// the node looks up the key's owner itself and resends the operation.
    /// </summary>
    public TimeSpan OperationRetryInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a leaving node tries to hand over its keys. A node that stores a lot of data gets extra time.
    /// </summary>
    public TimeSpan LeaveTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a node keeps the tombstone of a removed key.</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// How long a node keeps its stored keys while it is cut off from the ring. If it kept them longer, it could bring
    /// back keys that the other nodes have removed and forgotten.
    /// </summary>
    public TimeSpan MaxStoreStaleness => TombstoneRetention / 2;

    /// <summary>The capacity of a node's store in bytes. The node rejects writes that would exceed it.</summary>
    public long MaxStoreBytes { get; init; } = 1L << 30;

    /// <summary>
    /// Whether a registry supplies the routing table. If false, the stabilization protocol builds the table.
    /// </summary>
    public bool UsesRegistry { get; init; }

    /// <summary>
    /// How many nodes an operation may visit before it fails. A stable ring with m-bit IDs needs at most m hops.
    /// </summary>
    public int MaxHops => (2 * IdSpace.Bits) + 32;
}
