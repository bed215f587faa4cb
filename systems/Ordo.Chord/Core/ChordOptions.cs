using System.Text;

namespace Ordo.Chord.Core;

/// <summary>
/// How a ring is kept. All nodes of a ring share the space and the number of copies; the times may differ.
/// </summary>
internal sealed record ChordOptions(IdSpace IdSpace)
{
    /// <summary>The largest text under a key, in bytes of UTF-8. With its key it fits into one message.</summary>
    public const int MaxTextBytes = 1024 * 1024;

    /// <summary>The longest key, in bytes of UTF-8.</summary>
    public const int MaxKeyBytes = 64 * 1024;

    /// <summary>How many concurrent joins a node tracks. A host has at most this many virtual nodes.</summary>
    public const int MaxConcurrentJoins = 256;

    /// <summary>Whether a key or a text is longer than any node takes.</summary>
    public static bool IsKeyOrTextTooLong(string key, string? text) =>
        Encoding.UTF8.GetByteCount(key) > MaxKeyBytes
        || (text is not null && Encoding.UTF8.GetByteCount(text) > MaxTextBytes);

    /// <summary>How many nodes hold each key: its owner and those that follow it. 1 or more.</summary>
    public int ReplicationFactor { get; init; } = 3;

    /// <summary>How many nodes behind it a node knows: more than <see cref="ReplicationFactor"/>.</summary>
    /// <remarks>2·log₂N survives the death of half of N nodes at once (Stoica et al. 2003, theorem IV.5).</remarks>
    public int SuccessorListLength { get; init; } = 16;

    /// <summary>How often a node looks whether its neighbours are still its neighbours.</summary>
    public TimeSpan StabilizeInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan FixFingersInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How often an owner compares its keys with the copies that others hold.</summary>
    public TimeSpan ReplicaSyncInterval { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long an answer may take before the question is sent again, and after the last time its node counts as gone.
    /// </summary>
    public TimeSpan ResponseTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How often a question is sent: 1 or more.</summary>
    public int MaxRequestAttempts { get; init; } = 2;

    /// <summary>How long a node may serve its keys after its successor last agreed that they are its own.</summary>
    public TimeSpan LeaseDuration { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan OperationTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long the first try of an operation may take before the owner is looked up step by step.</summary>
    public TimeSpan OperationRetryInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a leaving node tries to hand over its keys. A large store extends this time.</summary>
    public TimeSpan LeaveTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long it is remembered that a key was removed.</summary>
    public TimeSpan TombstoneRetention { get; init; } = TimeSpan.FromHours(24);

    /// <summary>
    /// How long what a node holds may go without a comparison before it is forgotten: some of it may have been removed.
    /// </summary>
    public TimeSpan MaxStoreStaleness => TombstoneRetention / 2;

    /// <summary>How much a node holds, in bytes of keys and texts; more is refused.</summary>
    public long MaxStoreBytes { get; init; } = 1L << 30;

    /// <summary>
    /// Whether the table comes from a registry and is not found out by asking neighbours.
    /// </summary>
    public bool UsesRegistry { get; init; }

    /// <summary>
    /// How many nodes an operation may pass before it counts as lost: a whole ring takes at most m.
    /// </summary>
    public int MaxHops => (2 * IdSpace.Bits) + 32;
}
