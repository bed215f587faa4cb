using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A tree of nodes with ZooKeeper's data model (Hunt et al., "ZooKeeper: Wait-free Coordination for Internet-scale
/// Systems", USENIX ATC 2010).
/// </summary>
/// <remarks>
/// The module's whole state is one immutable <see cref="TreeVersion"/>. A command builds the next version in a
/// <see cref="TreeDraft"/>. Snapshots and reads keep a reference to a version, so they never block the event loop.
/// </remarks>
internal sealed class TreeModule : StateModule, ITreeView, ILeaseObserver
{
    private const int MaxNodesPerSweep = 1000;

    private static readonly TreeVersion InitialTree = CreateInitialTree();

    private readonly ModuleServices _services;
    private readonly LeaseTable _leases;
    private readonly TreeDraft _draft = new();

    /// <summary>
    /// The version that is hashed and written to snapshots. It is empty until the first change, so a cluster that does
    /// not use the tree has no snapshot section for it.
    /// </summary>
    private TreeVersion _committed = TreeVersion.Empty;

    public TreeModule(ModuleServices services, LeaseTable leases)
    {
        _services = services;
        _leases = leases;
        leases.AddObserver(this);
    }

    public override string SectionName => "tree";

    public TreeVersion Current => _committed.NodeCount == 0 ? InitialTree : _committed;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(UpdateTreeCommand.Definition, Update);
        registry.AddCommand(SweepTreeCommand.Definition, (_, context) => Sweep(context));
        registry.AddResults(UpdatedTree.Definition, FailedTreeOperation.Definition);
        registry.AddView<ITreeView>(this);
    }

    public void OnLeaseRevoked(ulong leaseId, CommandContext context)
    {
        // The ephemeral nodes stay until the lease is removed, because their owner may still rely on them as locks.
    }

    public void OnLeaseRemoved(ulong leaseId, CommandContext context)
    {
        _draft.Begin(Current);
        foreach (var path in Current.GetEphemerals(leaseId))
        {
            _draft.Delete(_draft.Tree.Find(path)!, context);
        }

        CommitAndEmit(context);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) => parts.Add(new SnapshotPart(_committed));

    public override bool TryLoadRecord(
        byte kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        var path = TreeKey.ReadPath(ref fields);
        var rest = fields.ReadBytes(fields.RemainingBytes);
        if (!TreePath.IsValid(path))
        {
            return false;
        }

        _draft.Begin(_committed);
        switch (kind, _committed.Find(path))
        {
            case (TreeNode.RecordKind, null)
                when TreeNode.Read(path, rest.ToArray(), children: default) is var node && CanLoad(node):
                _draft.Store(previous: null, node);
                break;
            case (ChildStatistics.RecordKind, { } parent):
                _draft.StoreChildren(parent, ChildStatistics.Read(rest));
                break;
            default:
                return false;
        }

        // The draft has encoded the record again. The bytes differ if a field was malformed.
        var addedHash = _draft.Tree.ContentHash - _committed.ContentHash;
        Commit();
        return addedHash == IncrementalStateHash.ComputeRecordHash(record, seed: 0);
    }

    /// <summary>Checks the child counts. A count that is too low would let a client delete a parent.</summary>
    public override bool AreLoadedRecordsConsistent()
    {
        var countedNodes = 1; // The root is the only node that is not a child.
        foreach (var record in Current.ChildRecords.EnumerateFrom([]))
        {
            var fields = new ByteReader(record.AsSpan(1));
            var childCount = Current.EnumerateChildren(TreeKey.ReadPath(ref fields)).Count();
            if (childCount != ChildStatistics.Read(TreeKey.SkipRecordHeader(record).Span).Count)
            {
                return false;
            }

            countedNodes += childCount;
        }

        return countedNodes == Current.NodeCount;
    }

    private static TreeVersion CreateInitialTree()
    {
        var readOnly = NodeAcl.Resolve([AclEntry.Open with { Permissions = NodePermissions.Read }], AclIdentity.Anyone);
        var root = new TreeNode(TreePath.Root);
        var zooKeeper = new TreeNode("/zookeeper");
        var draft = new TreeDraft();
        draft.Store(previous: null, root);
        draft.Store(previous: null, zooKeeper);
        draft.Store(previous: null, new TreeNode("/zookeeper/quota"));
        draft.Store(previous: null, new TreeNode(TreePath.ZooKeeperConfig) { Acl = readOnly!.Value });

        // As in ZooKeeper, the built-in nodes do not count as created, so the first sequential node gets the suffix 0.
        draft.StoreChildren(root, new ChildStatistics { Count = 1 });
        draft.StoreChildren(zooKeeper, new ChildStatistics { Count = 2 });
        return draft.Tree;
    }

    private bool CanLoad(TreeNode node) =>
        Enum.IsDefined(node.Lifetime)
        && node.Acl.Encoded.Length <= TreeRules.MaxAclBytes
        && (node.Lifetime == NodeLifetime.Ephemeral ? _leases.Find(node.LeaseId) is not null : node.LeaseId == 0)
        && (
            node.Path == TreePath.Root
                ? node is { IsBuiltIn: true, Lifetime: NodeLifetime.Persistent }
                : _committed.Find(TreePath.GetParent(node.Path).ToString()) is { Lifetime: not NodeLifetime.Ephemeral }
        );

    private CommandResult Update(UpdateTreeCommand command, CommandContext context)
    {
        if (
            command.LeaseId != 0
            && _leases.AdmitWrite(command.LeaseId, command.ConnectionWrite, context) is { } rejection
        )
        {
            return rejection;
        }

        _draft.Begin(Current);
        var transaction = new TreeTransaction(_draft, command, context);
        var results = new TreeOperationResult[command.Operations.Count];
        for (var i = 0; i < results.Length; i++)
        {
            if (transaction.Execute(command.Operations[i], out results[i]) is not CommandStatus.Ok and var status)
            {
                return CommandResult.FromStatus(status, new FailedTreeOperation(i));
            }
        }

        if (CheckQuota(context) is { } exceeded)
        {
            return exceeded;
        }

        CommitAndEmit(context);
        return CommandResult.Ok(new UpdatedTree(results));
    }

    /// <summary>
    /// Checks the growth of the draft. A transaction that frees memory succeeds even if the tree is full.
    /// </summary>
    private CommandResult? CheckQuota(CommandContext context)
    {
        QuotaUsage clusterGrowth = default;
        QuotaUsage userGrowth = default;
        foreach (var (owner, usage) in _draft.UsageChanges)
        {
            clusterGrowth = clusterGrowth.Plus(usage);
            userGrowth = owner == context.OwnerUserId ? userGrowth.Plus(usage) : userGrowth;
        }

        return _services.Quotas.CheckUserQuota(QuotaResource.Tree, context.User, userGrowth)
            ?? _services.Quotas.CheckQuota(QuotaResource.Tree, user: null, clusterGrowth);
    }

    private CommandResult Sweep(CommandContext context)
    {
        _draft.Begin(Current);
        while (_draft.Tree.NextSweepAtMs <= context.ClusterTimeMs && _draft.Changes.Count < MaxNodesPerSweep)
        {
            _draft.Delete(_draft.Tree.Find(_draft.Tree.SweepQueue.Min.Path)!, context);
        }

        CommitAndEmit(context);
        return CommandResult.Ok();
    }

    private void CommitAndEmit(CommandContext context)
    {
        if (!ReferenceEquals(_draft.Tree, Current))
        {
            Commit();
            context.Emit(new TreeChanged(_draft.Changes.ToArray()));
            _draft.Changes.Clear(); // The changes refer to the records of deleted nodes.
        }
    }

    private void Commit()
    {
        _services.ContentHash.Remove(_committed.ContentHash);
        _committed = _draft.Tree;
        _services.ContentHash.Add(_committed.ContentHash);
        foreach (var (owner, usage) in _draft.UsageChanges)
        {
            _services.Quotas.AddUsage(QuotaResource.Tree, owner, usage);
        }
    }

    private sealed class SnapshotPart(TreeVersion tree) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            foreach (var record in tree.NodeRecords.EnumerateFrom([]).Concat(tree.ChildRecords.EnumerateFrom([])))
            {
                writer.WriteRecord(record, seed: 0);
            }
        }
    }
}
