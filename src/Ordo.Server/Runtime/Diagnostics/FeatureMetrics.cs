using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// The metrics about sequences, registers, topics, leases, locks, the tree and quotas: how much is stored now, and how
/// many IDs and messages have been added.
/// </summary>
/// <remarks>The event loop writes the values, and any thread may read them.</remarks>
internal sealed class FeatureMetrics : IStateListener
{
    private int _sequenceCount;
    private int _suspendedSequenceCount;
    private bool _areNewNamesSuspended;
    private long _idempotencyKeyCount;
    private long _registerRecordCount;
    private int _topicCount;
    private long _topicBytes;
    private int _leaseCount;
    private int _lockCount;
    private int _treeNodeCount;
    private IReadOnlyList<QuotaStatus> _quotas = [];
    private long _issuedIdCount;
    private long _publishedMessageCount;

    public int SequenceCount => Volatile.Read(ref _sequenceCount);

    public int SuspendedSequenceCount => Volatile.Read(ref _suspendedSequenceCount);

    public bool AreNewNamesSuspended => Volatile.Read(ref _areNewNamesSuspended);

    public long IdempotencyKeyCount => Volatile.Read(ref _idempotencyKeyCount);

    public long RegisterRecordCount => Volatile.Read(ref _registerRecordCount);

    public int TopicCount => Volatile.Read(ref _topicCount);

    public long TopicBytes => Volatile.Read(ref _topicBytes);

    public int LeaseCount => Volatile.Read(ref _leaseCount);

    public int LockCount => Volatile.Read(ref _lockCount);

    public int TreeNodeCount => Volatile.Read(ref _treeNodeCount);

    /// <summary>What limits the budgets. It is as old as <see cref="Quotas"/>.</summary>
    public BudgetLimits? Budgets
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The result of <see cref="QuotaList.Create"/>, which is up to a second old.</summary>
    public IReadOnlyList<QuotaStatus> Quotas
    {
        get => Volatile.Read(ref _quotas);
        set => Volatile.Write(ref _quotas, value);
    }

    /// <summary>
    /// How many IDs the whole cluster has issued. The count includes only the log entries that this process has applied
    /// since it started.
    /// </summary>
    public long IssuedIdCount => Volatile.Read(ref _issuedIdCount);

    /// <summary>
    /// How many messages the whole cluster has published. The count includes only the log entries that this process has
    /// applied since it started.
    /// </summary>
    public long PublishedMessageCount => Volatile.Read(ref _publishedMessageCount);

    public void RecordSizes(IStateView state)
    {
        var topics = state.Topics;
        Volatile.Write(ref _sequenceCount, state.Sequences.Count);
        Volatile.Write(ref _suspendedSequenceCount, state.Sequences.SuspendedCount);
        Volatile.Write(ref _areNewNamesSuspended, state.Sequences.AreNewNamesSuspended);
        Volatile.Write(ref _idempotencyKeyCount, state.HistoryCounts.ExpiringKeys);
        Volatile.Write(ref _registerRecordCount, state.HistoryCounts.Records);
        Volatile.Write(ref _topicCount, topics.Count);
        Volatile.Write(ref _topicBytes, topics.TotalSizeBytes);
        Volatile.Write(ref _leaseCount, state.Leases.Count);
        Volatile.Write(ref _lockCount, state.Locks.Count);
        Volatile.Write(ref _treeNodeCount, state.Tree.NodeCount);
    }

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        var (ids, messages) = (_issuedIdCount, _publishedMessageCount);
        for (var i = 0; i < events.Count; i++)
        {
            switch (events[i])
            {
                case IdsIssued issued:
                    ids += issued.Count;
                    break;
                case MessagesPublished { TopicName: not AuditRules.TopicName } published:
                    messages += published.Count;
                    break;
            }
        }

        Volatile.Write(ref _issuedIdCount, ids);
        Volatile.Write(ref _publishedMessageCount, messages);
    }
}
