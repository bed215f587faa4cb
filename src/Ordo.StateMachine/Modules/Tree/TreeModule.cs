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
    private readonly TreeDraft _draft;

    /// <summary>The node records of a snapshot that is being loaded, until its first child statistics arrive.</summary>
    private List<byte[]> _loadedRecords = [];

    /// <summary>
    /// The version that is hashed and written to snapshots. It is empty until the first change, so a cluster that does
    /// not use the tree has no snapshot section for it.
    /// </summary>
    private TreeVersion _committed = TreeVersion.Empty;

    public TreeModule(ModuleServices services, LeaseTable leases)
    {
        _services = services;
        _leases = leases;
        _draft = new TreeDraft(services.Tracker);
        leases.AddObserver(this);
    }

    public override string SectionName => "tree";

    public TreeVersion Current => _committed.NodeCount == 0 ? InitialTree : _committed;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(UpdateTreeCommand.Definition, Update);
        registry.AddCommand(UpdateTreeCommand.CreationCheckDefinition, Update);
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
            DeleteFromDraft(path, context);
        }

        PublishDraft(context);
    }

    public int CountRecords(ulong leaseId)
    {
        // If any ACL restricts reading, a deletion also reads the ACLs of the node's ancestors.
        var ephemerals = Current.GetEphemeralPaths(leaseId);
        return ephemerals.Paths.Count + (Current.RestrictedNodeCount > 0 ? ephemerals.AncestorCount : 0);
    }

    /// <remarks>Every front end sends a change of an ACL as a transaction of its own.</remarks>
    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command is UpdateTreeCommand { Operations: [SetNodeAcl acl] }
            ? AuditRecord.Create("node.update-acl", acl.Path)
            : null;

    /// <remarks>A rejected write still takes its place in its connection, or the next would be out of order.</remarks>
    public override CommandResult RejectUnrecorded(Command command, CommandResult rejection, CommandContext context) =>
        command is UpdateTreeCommand { LeaseId: not 0 } update
            ? _leases.AcceptWrite(update.LeaseId, update.ConnectionWrite, context) ?? rejection
            : rejection;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) => parts.Add(new SnapshotPart(_committed));

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        var record = fields.Input;
        var path = TreeKey.ReadPath(ref fields);
        var rest = fields.ReadBytes(fields.RemainingBytes);
        if (!TreePath.IsValid(path))
        {
            return false;
        }

        return kind switch
        {
            TreeNode.RecordKind => TryLoadNode(TreeNode.Read(path, rest.ToArray(), children: default), record),
            ChildStatistics.RecordKind => TryLoadChildren(path, ChildStatistics.Read(rest), record),
            _ => false,
        };
    }

    /// <summary>
    /// Checks the child counts. A count that is too low would let a client delete a parent. If the counts cover all
    /// nodes, every node also has a parent.
    /// </summary>
    public override bool AreLoadedRecordsConsistent()
    {
        var countedNodes = 1; // The root is the only node that is not a child.
        foreach (var record in Current.ChildRecords.EnumerateAll())
        {
            var fields = new ByteReader(record.AsSpan(1));
            var childCount = Current.EnumerateChildren(TreeKey.ReadPath(ref fields)).Count();
            if (childCount != ChildStatistics.Read(TreeKey.SkipRecordHeader(record).Span).Count)
            {
                return false;
            }

            countedNodes += childCount;
        }

        return countedNodes == Current.NodeCount && Current.Find(TreePath.Root) is not null;
    }

    private static TreeVersion CreateInitialTree()
    {
        var readOnly = NodeAcl.Resolve([AclEntry.Open with { Permissions = NodePermissions.Read }], AclIdentity.Anyone);
        var root = new TreeNode(TreePath.Root);
        var zooKeeper = new TreeNode("/zookeeper");
        var draft = new TreeDraft(new RecordTracker());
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
        && (node.Path != TreePath.Root || node is { IsBuiltIn: true, Lifetime: NodeLifetime.Persistent });

    /// <summary>A snapshot lists all nodes first, in ascending order. They need no search and no insertion.</summary>
    private bool TryLoadNode(TreeNode node, ReadOnlySpan<byte> record)
    {
        if (!CanLoad(node))
        {
            return false;
        }

        // The node is encoded again, because the bytes then differ if a field was malformed. The order also rules out a
        // repeated path, which the index of ephemeral nodes must never receive.
        var encoded = _draft.Encode(node);
        var isInOrder = _loadedRecords is [.., var last]
            ? SortedRecords.GetKey(last).SequenceCompareTo(SortedRecords.GetKey(encoded)) < 0
            : _committed.NodeCount == 0;
        if (!isInOrder || !record.SequenceEqual(encoded))
        {
            return false;
        }

        _draft.Begin(_committed);
        _draft.Load(node, encoded);
        _loadedRecords.Add(encoded);
        Commit();
        return true;
    }

    private bool TryLoadChildren(string path, ChildStatistics children, ReadOnlySpan<byte> record)
    {
        if (_loadedRecords.Count > 0)
        {
            _committed = _committed with { NodeRecords = SortedRecords.FromSorted(_loadedRecords) };
            _loadedRecords = [];
        }

        if (_committed.Find(path) is not { Lifetime: not NodeLifetime.Ephemeral } parent)
        {
            return false;
        }

        _draft.Begin(_committed);
        _draft.StoreChildren(parent, children);

        var key = SortedRecords.GetKey(record.ToArray());
        var isNew = _committed.ChildRecords.Find(key) is null;
        Commit();

        // The draft has encoded the record again. The bytes differ if a field was malformed.
        return isNew && record.SequenceEqual(_committed.ChildRecords.Find(key));
    }

    private CommandResult Update(UpdateTreeCommand command, CommandContext context)
    {
        if (
            command.LeaseId != 0
            && _leases.AcceptWrite(command.LeaseId, command.ConnectionWrite, context) is { } rejection
        )
        {
            return rejection;
        }

        _draft.Begin(Current);
        var transaction = new TreeTransaction(_draft, command, context);
        var results = new TreeOperationResult[command.Operations.Count];
        for (var i = 0; i < results.Length; i++)
        {
            _draft.CountOperation(command.Operations[i].Path);
            var status = transaction.Execute(command.Operations[i], out results[i]);
            if (status != CommandStatus.Ok)
            {
                DiscardDraft();
                return CommandResult.FromStatus(status, new FailedTreeOperation(i));
            }
        }

        if (CheckQuota(context) is { } exceeded)
        {
            DiscardDraft();
            return exceeded;
        }

        PublishDraft(context);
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

        return _services.Quotas.CheckGrowth(QuotaResource.Tree, context.User, userGrowth, clusterGrowth);
    }

    private CommandResult Sweep(CommandContext context)
    {
        _draft.Begin(Current);
        var ancestorCount = 0;
        var previous = "";
        while (
            _draft.Tree.NextSweepAtMs <= context.ClusterTimeMs
            && _draft.Changes.Count < MaxNodesPerSweep
            && ancestorCount < TreeRules.MaxAncestors
        )
        {
            var path = _draft.Tree.SweepQueue.Min.Path;
            DeleteFromDraft(path, context);
            ancestorCount += Ancestors.CountUnshared(path, previous);
            previous = path;
        }

        PublishDraft(context);
        return CommandResult.Ok();
    }

    private void DeleteFromDraft(string path, CommandContext context)
    {
        _draft.CountOperation(path);
        _draft.Delete(_draft.Tree.Find(path)!, context);
    }

    private void PublishDraft(CommandContext context)
    {
        if (!ReferenceEquals(_draft.Tree, Current))
        {
            Commit();
            context.Emit(new TreeChanged(_draft.Changes.ToArray(), _draft.RestrictionBytes));
        }

        DiscardDraft();
    }

    /// <summary>Frees the records that only the draft refers to.</summary>
    private void DiscardDraft() => _draft.Begin(Current);

    private void Commit() => _committed = _draft.Commit(replaced: _committed);

    private sealed class SnapshotPart(TreeVersion tree) : ISnapshotPart
    {
        public void WriteTo(StateSnapshotWriter writer)
        {
            foreach (var record in tree.NodeRecords.EnumerateAll().Concat(tree.ChildRecords.EnumerateAll()))
            {
                writer.WriteRecord(record, seed: 0);
            }
        }
    }
}
