using System;
using System.Collections.Generic;
using System.Runtime.CompilerServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A new version of the tree that is being built. It keeps the indexes, the hash and the usage up to date.
/// </summary>
/// <remarks>
/// Nothing outside the draft changes until <see cref="TreeModule"/> commits it, so a failed transaction needs no
/// rollback. The draft checks no preconditions. One instance is reused for all commands.
/// </remarks>
internal sealed class TreeDraft(RecordTracker tracker)
{
    /// <summary>An operation searches and copies several pages. It costs about as much as this many records.</summary>
    private const int RecordsPerOperation = 16;

    /// <summary>The memory of a record besides its bytes: the array's header and its share of a page.</summary>
    private const int RecordOverheadBytes = 40;

    /// <summary>The memory of a node's entry in an index, without the characters of the path.</summary>
    private const int IndexEntryBytes = 80;

    /// <summary>
    /// The size of child statistics without their key. It is a fixed estimate, so that deleting a child never increases
    /// the usage of the parent's owner.
    /// </summary>
    private const int ChildStatisticsBytes = 18;

    private const int ReadRestrictionBytes = 40;

    /// <summary>The memory of a <see cref="SharedAcl"/> and its place in the table, without the entries.</summary>
    private const int SharedAclBytes = 128;

    private const int LargeRecordBytes = 8 * 1024;

    /// <summary>Without these hashes, a command that removes many large nodes would have to read gigabytes.</summary>
    private readonly ConditionalWeakTable<byte[], StrongBox<ulong>> _hashesOfLargeRecords = [];

    private readonly SharedAclTable _sharedAcls = new();
    private readonly Dictionary<string, ReadRestriction?> _restrictionsByPath = [];
    private readonly ByteWriter _scratch = new();
    private readonly Dictionary<(NodeAcl Acl, NodePermissions Permission), bool> _aclVerdicts = [];

    /// <summary>The last ACL check, if it has succeeded. Comparing an ACL is much faster than hashing it.</summary>
    private (NodeAcl Acl, NodePermissions Permission) _lastAllowed;

    public TreeVersion Tree { get; private set; } = TreeVersion.Empty;

    /// <summary>The changes to report to watches.</summary>
    public List<TreeChange> Changes { get; } = [];

    /// <summary>See <see cref="TreeChanged.RestrictionBytes"/>.</summary>
    public long RestrictionBytes { get; private set; }

    /// <summary>The quota usage of each record that was added (positive) or removed (negative).</summary>
    public List<(ulong OwnerUserId, QuotaUsage Usage)> UsageChanges { get; } = [];

    /// <summary>Discards the draft, and starts a new one from a version.</summary>
    public void Begin(TreeVersion tree)
    {
        Tree = tree;
        Changes.Clear();
        UsageChanges.Clear();
        RestrictionBytes = 0;
        _lastAllowed = default;
        ClearCache(_aclVerdicts);
        ClearCache(_restrictionsByPath);
    }

    /// <summary>Makes the draft part of the state, in place of a version. Returns the new version.</summary>
    public TreeVersion Commit(TreeVersion replaced)
    {
        tracker.AddHash(Tree.ContentHash - replaced.ContentHash);
        foreach (var (owner, usage) in UsageChanges)
        {
            tracker.AddCharge(new(QuotaResource.Tree, owner, usage));
        }

        return Tree;
    }

    public void Create(TreeNode node, TreeNode parent, CommandContext context)
    {
        Store(previous: null, node);
        StoreChildren(parent, parent.Children.AfterCreation(context));
        Report(TreeChangeKind.Created, node);
    }

    /// <summary>Deletes a node that has no children.</summary>
    public void Delete(TreeNode node, CommandContext context)
    {
        Report(TreeChangeKind.Deleted, node);
        _restrictionsByPath.Remove(node.Path);
        CountAcl(node.Acl, sign: -1);

        Span<byte> key = stackalloc byte[TreeKey.GetLength(node.Path)];
        TreeKey.Write(node.Path, key);
        Tree = Tree with
        {
            NodeRecords = Tree.NodeRecords.Without(key, out var record),
            ChildRecords = Tree.ChildRecords.Without(key, out var childRecord),
            ContentHash = Tree.ContentHash - Hash(record) - Hash(childRecord),
            NodeCount = Tree.NodeCount - 1,
        };
        CountNode(node, record!, sign: -1);
        CountChildRecord(node, childRecord, sign: -1);
        UpdateSweepQueue(node.Path, node.SweepAtMs, next: null);
        if (node.Lifetime == NodeLifetime.Ephemeral)
        {
            SetEphemerals(node.LeaseId, Tree.GetEphemeralPaths(node.LeaseId).Remove(node.Path));
        }

        var parent = Tree.Find(TreePath.GetParent(node.Path).ToString())!;
        StoreChildren(parent, parent.Children.AfterDeletion(context));
    }

    /// <summary>
    /// Adds or replaces the record of a node. It changes neither the parent nor <see cref="Changes"/>.
    /// </summary>
    /// <param name="previous">The node as it is in <see cref="Tree"/>, or null if the node is new.</param>
    public void Store(TreeNode? previous, TreeNode node)
    {
        var record = Encode(node);
        Store(previous, node, record, Tree.NodeRecords.With(record, out var replaced), replaced);
    }

    /// <summary>Counts and indexes a node from a snapshot. The caller inserts all records at once, later.</summary>
    /// <param name="node">A node whose path has not been loaded yet.</param>
    /// <param name="record">The result of <see cref="Encode"/> for this node.</param>
    public void Load(TreeNode node, byte[] record) =>
        Store(previous: null, node, record, Tree.NodeRecords, replaced: null);

    /// <summary>Returns the record of a node.</summary>
    public byte[] Encode(TreeNode node)
    {
        _scratch.Clear();
        node.WriteTo(_scratch);
        return _scratch.ToArray();
    }

    /// <summary>Adds or replaces the child statistics of a node.</summary>
    public void StoreChildren(TreeNode node, ChildStatistics children)
    {
        _scratch.Clear();
        children.WriteTo(_scratch, node.Path);
        var record = _scratch.ToArray();
        Tree = Tree with
        {
            ChildRecords = Tree.ChildRecords.With(record, out var replaced),
            ContentHash = Tree.ContentHash + Hash(record) - Hash(replaced),
        };
        CountChildRecord(node, record, sign: 1);
        CountChildRecord(node, replaced, sign: -1);
        if (node.Lifetime != NodeLifetime.Persistent)
        {
            UpdateSweepQueue(node.Path, node.SweepAtMs, (node with { Children = children }).SweepAtMs);
        }
    }

    /// <summary>Records a change of a node that is in <see cref="Tree"/>.</summary>
    public void Report(TreeChangeKind kind, TreeNode node) =>
        Changes.Add(new TreeChange(kind, node.Path, Tree.RestrictedNodeCount == 0 ? null : FindRestriction(node.Path)));

    /// <summary>Counts the work of one operation, except for hashing records and checking ACLs.</summary>
    public void CountOperation(string path)
    {
        tracker.Work.CountRecords(RecordsPerOperation);
        tracker.Work.CountParsing(path.Length);
    }

    /// <summary>Checks an ACL for the sender of the draft's command. A repeated check reuses the verdict.</summary>
    public bool AclAllows(NodeAcl acl, NodePermissions permission, AclIdentity sender)
    {
        if (acl.Encoded.IsEmpty || (acl, permission) == _lastAllowed)
        {
            return true;
        }

        tracker.Work.CountBytes(acl.Encoded.Length);
        if (!_aclVerdicts.TryGetValue((acl, permission), out var isAllowed))
        {
            tracker.Work.CountParsing(acl.Encoded.Length);
            isAllowed = acl.AllowsAny(permission, sender);
            _aclVerdicts.Add((acl, permission), isAllowed);
        }

        _lastAllowed = isAllowed ? (acl, permission) : default;
        return isAllowed;
    }

    private static void ClearCache<TKey, TValue>(Dictionary<TKey, TValue> cache)
        where TKey : notnull
    {
        // Clearing takes time in proportion to the capacity.
        const int maxIdleCapacity = 32;
        cache.Clear();
        cache.TrimExcess(maxIdleCapacity);
    }

    private void Store(TreeNode? previous, TreeNode node, byte[] record, SortedRecords nodeRecords, byte[]? replaced)
    {
        // Setting an ACL copies the data. Hash the old record again, so that the copy cannot hide corrupt memory.
        var replacedHash = node.Version == previous?.Version ? tracker.Hash(replaced) : Hash(replaced);
        Tree = Tree with
        {
            NodeRecords = nodeRecords,
            ContentHash = Tree.ContentHash + Hash(record) - replacedHash,
            NodeCount = Tree.NodeCount + (previous is null ? 1 : 0),
        };
        if (node.Acl != previous?.Acl)
        {
            CountAcl(previous?.Acl ?? default, sign: -1);
            CountAcl(node.Acl, sign: 1);
        }

        CountNode(node, record, sign: 1);
        UpdateSweepQueue(node.Path, previous?.SweepAtMs, node.SweepAtMs);
        if (previous is not null)
        {
            CountNode(previous, replaced!, sign: -1);
            if (previous.OwnerUserId != node.OwnerUserId)
            {
                var childRecord = Tree.ChildRecords.Find(SortedRecords.GetKey(record));
                CountChildRecord(previous, childRecord, sign: -1);
                CountChildRecord(node, childRecord, sign: 1);
            }
        }
        else if (node.Lifetime == NodeLifetime.Ephemeral)
        {
            SetEphemerals(node.LeaseId, Tree.GetEphemeralPaths(node.LeaseId).Add(node.Path));
        }
    }

    /// <remarks>A result stays valid until its node is deleted, because setting an ACL is a whole command.</remarks>
    private ReadRestriction? FindRestriction(string path)
    {
        if (_restrictionsByPath.TryGetValue(path, out var restriction))
        {
            return restriction;
        }

        restriction = path == TreePath.Root ? null : FindRestriction(TreePath.GetParent(path).ToString());
        var acl = Tree.Find(path)!.Acl;
        tracker.Work.CountRecords(2);
        tracker.Work.CountParsing(path.Length + acl.SizeBytes);
        if (acl.RestrictsReading)
        {
            restriction = new ReadRestriction(path.Length, _sharedAcls.Intern(acl), restriction);
            RestrictionBytes += ReadRestrictionBytes;
        }

        _restrictionsByPath.Add(path, restriction);
        return restriction;
    }

    private void CountAcl(NodeAcl acl, int sign)
    {
        tracker.Work.CountParsing(acl.SizeBytes);
        if (acl.RestrictsReading)
        {
            Tree = Tree with { RestrictedNodeCount = Tree.RestrictedNodeCount + sign };
            RestrictionBytes += sign > 0 ? SharedAclBytes + acl.SizeBytes : 0;
        }
    }

    private ulong Hash(byte[]? record) =>
        record switch
        {
            null => 0,
            { Length: < LargeRecordBytes } => tracker.Hash(record),
            _ => _hashesOfLargeRecords.GetValue(record, large => new StrongBox<ulong>(tracker.Hash(large))).Value,
        };

    private void CountNode(TreeNode node, byte[] record, int sign)
    {
        if (node.IsBuiltIn)
        {
            return;
        }

        var indexBytes =
            node.Lifetime == NodeLifetime.Persistent ? 0 : IndexEntryBytes + (sizeof(char) * node.Path.Length);
        UsageChanges.Add(
            (node.OwnerUserId, new QuotaUsage(0, sign * (RecordOverheadBytes + record.Length + indexBytes)))
        );
    }

    /// <summary>Counts the child statistics of a node against the quota of the node's owner.</summary>
    private void CountChildRecord(TreeNode node, byte[]? record, int sign)
    {
        if (record is not null && !node.IsBuiltIn)
        {
            var bytes = RecordOverheadBytes + SortedRecords.GetKey(record).Length + ChildStatisticsBytes;
            UsageChanges.Add((node.OwnerUserId, new QuotaUsage(0, sign * bytes)));
        }
    }

    private void SetEphemerals(ulong leaseId, EphemeralPaths ephemerals)
    {
        var index = Tree.EphemeralsByLease;
        Tree = Tree with
        {
            EphemeralsByLease = ephemerals.Paths.IsEmpty ? index.Remove(leaseId) : index.SetItem(leaseId, ephemerals),
        };
    }

    private void UpdateSweepQueue(string path, long? previous, long? next)
    {
        if (previous is { } previousMs)
        {
            Tree = Tree with { SweepQueue = Tree.SweepQueue.Remove(new SweepEntry(previousMs, path)) };
        }

        if (next is { } nextMs)
        {
            Tree = Tree with { SweepQueue = Tree.SweepQueue.Add(new SweepEntry(nextMs, path)) };
        }
    }
}
