using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>What an <see cref="EtcdLogBackend"/> asks of its driver.</summary>
internal abstract record EtcdRequest : LogBackendRequest
{
    private EtcdRequest() { }

    /// <summary>
    /// Asks the driver to store commands in etcd. The driver skips commands that it has already received.
    /// </summary>
    public sealed record Propose(ulong FirstCommandNumber, IReadOnlyList<ReadOnlyMemory<byte>> Commands) : EtcdRequest;

    /// <summary>
    /// Asks the driver to confirm a linearizable read. The driver first delivers every entry that is in etcd now.
    /// </summary>
    public sealed record ConfirmReadBarrier(long BarrierId) : EtcdRequest;

    /// <summary>Store this status, so that the other members can read it.</summary>
    public sealed record PublishStatus(MemberStatus Status) : EtcdRequest;

    /// <summary>The member has applied the entries up to this index, so more may follow.</summary>
    public sealed record AcknowledgeEntries(LogIndex LastIndex) : EtcdRequest;

    /// <summary>The member has written an incoming snapshot up to this offset, so the next part may follow.</summary>
    public sealed record AcknowledgeSnapshotPart(long EndOffset) : EtcdRequest;

    /// <summary>
    /// The member has installed the incoming snapshot or already has a state at least as new. The driver may now
    /// deliver the entries that follow the snapshot.
    /// </summary>
    public sealed record AcknowledgeSnapshot : EtcdRequest;

    /// <summary>A durable snapshot covers the entries up to this index, so this member no longer needs them.</summary>
    public sealed record ReleaseEntries(LogIndex LastIndex) : EtcdRequest;
}

/// <summary>What the driver reports to an <see cref="EtcdLogBackend"/>.</summary>
internal abstract record EtcdInput : LogBackendInput
{
    private EtcdInput() { }

    /// <summary>The commands of one batch that etcd has committed.</summary>
    public sealed record EntriesCommitted(RaftEntry[] Entries) : EtcdInput;

    /// <summary>
    /// Confirms a read barrier. The reads that wait for it may run once the entry at the given index is applied.
    /// </summary>
    public sealed record ReadBarrierConfirmed(long BarrierId, LogIndex Index) : EtcdInput;

    /// <summary>
    /// A part of another member's snapshot. This member needs the snapshot because it missed entries that have been
    /// deleted from etcd.
    /// </summary>
    public sealed record SnapshotPartReceived(SnapshotPart Part) : EtcdInput;

    /// <summary>The size of etcd's database, and the size at which the members stop writing.</summary>
    public sealed record SizeMeasured(long UsedBytes, long MaxBytes) : EtcdInput;

    public sealed record HealthChanged(LogBackendHealth Health) : EtcdInput;
}
