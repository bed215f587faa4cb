using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Etcd;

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

    /// <summary>From now on, the snapshots of this configuration's members decide what may be trimmed.</summary>
    public sealed record UseConfiguration(ClusterConfiguration Configuration) : EtcdRequest;

    /// <summary>The member has applied the entries up to this index, so more may follow.</summary>
    public sealed record AcknowledgeEntries(LogIndex LastIndex) : EtcdRequest;

    /// <summary>The member's history is damaged, so its snapshot counts as lost until it installs a peer's.</summary>
    public sealed record WithdrawSnapshot : EtcdRequest;

    /// <summary>The member has installed a peer's snapshot, and needs the entries after it.</summary>
    public sealed record ResumeAfterSnapshot(LogIndex Index, Term Term) : EtcdRequest;

    /// <summary>The member has saved a snapshot of the entries up to this index.</summary>
    public sealed record RecordSnapshot(LogIndex LastIndex) : EtcdRequest;

    /// <summary>The member's snapshot includes the entries up to this index, and it retains them for no peer.</summary>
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
    /// The member has missed entries that have been deleted from etcd. It needs a snapshot whose last entry has at
    /// least this term.
    /// </summary>
    public sealed record LogTrimmed(Term MinTerm) : EtcdInput;

    /// <summary>The size of etcd's database, and the size at which the members stop writing.</summary>
    public sealed record SizeMeasured(long UsedBytes, long MaxBytes) : EtcdInput;

    /// <summary>The members whose snapshots include everything that has been trimmed from etcd.</summary>
    /// <param name="ConfigurationVersion">The configuration that the driver knew before it asked etcd.</param>
    public sealed record StateHoldersFound(long ConfigurationVersion, IReadOnlyList<MemberId> Members) : EtcdInput;

    public sealed record HealthChanged(LogBackendHealth Health) : EtcdInput;
}
