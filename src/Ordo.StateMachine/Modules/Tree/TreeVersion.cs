using System;
using System.Collections.Generic;
using System.Collections.Immutable;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>
/// The whole tree at one moment. It never changes, so any thread may keep it and read it for any length of time.
/// </summary>
/// <remarks>The methods check no permissions. See <see cref="TreeAccess"/>.</remarks>
public sealed record TreeVersion
{
    private TreeVersion() { }

    public int NodeCount { get; internal init; }

    /// <summary>The leases that have ephemeral nodes, in ascending order.</summary>
    public IEnumerable<ulong> LeaseIds => EphemeralsByLease.Keys;

    /// <summary>
    /// The earliest cluster time at which a <see cref="SweepTreeCommand"/> would delete a node, or null.
    /// </summary>
    public long? NextSweepAtMs => SweepQueue.IsEmpty ? null : SweepQueue.Min.SweepAtMs;

    /// <summary>A tree without any nodes, not even the root.</summary>
    internal static TreeVersion Empty { get; } = new();

    /// <summary>The encoded <see cref="TreeNode"/> records.</summary>
    internal SortedRecords NodeRecords { get; init; } = SortedRecords.Empty;

    /// <summary>The encoded <see cref="ChildStatistics"/> records.</summary>
    internal SortedRecords ChildRecords { get; init; } = SortedRecords.Empty;

    /// <summary>The number of nodes that some clients may not read.</summary>
    internal int RestrictedNodeCount { get; init; }

    /// <summary>The sum of the hashes of all records.</summary>
    internal ulong ContentHash { get; init; }

    internal ImmutableSortedDictionary<ulong, EphemeralPaths> EphemeralsByLease { get; init; } =
        ImmutableSortedDictionary<ulong, EphemeralPaths>.Empty;

    /// <summary>The nodes that have a <see cref="TreeNode.SweepAtMs"/>.</summary>
    internal ImmutableSortedSet<SweepEntry> SweepQueue { get; init; } = [];

    /// <summary>Returns the node with this path, or null. The path need not be valid.</summary>
    public TreeNode? Find(string path)
    {
        if (path.Length > TreePath.MaxBytes)
        {
            return null;
        }

        Span<byte> key = stackalloc byte[TreeKey.GetLength(path)];
        TreeKey.Write(path, key);
        if (NodeRecords.Find(key) is not { } record)
        {
            return null;
        }

        var children = ChildRecords.Find(key) is { } childRecord
            ? ChildStatistics.Read(TreeKey.SkipRecordHeader(childRecord).Span)
            : default;
        return TreeNode.Read(path, TreeKey.SkipRecordHeader(record), children);
    }

    /// <summary>
    /// Returns the names of a node's children that follow <paramref name="after"/>, in ordinal order.
    /// </summary>
    public IEnumerable<string> EnumerateChildren(string path, string after = "")
    {
        var prefix = TreeKey.GetDescendantPrefix(path, levelsBelow: 1);
        return EnumerateRecords(prefix, from: [.. prefix, .. Encoding.UTF8.GetBytes(after), 0])
            .Select(record => Encoding.UTF8.GetString(SortedRecords.GetKey(record)[prefix.Length..]));
    }

    /// <summary>Counts all nodes below a node. It visits only those that have ever had a child.</summary>
    public int CountDescendants(string path) =>
        Enumerable
            .InfiniteSequence(start: 1, step: 1)
            .Select(levelsBelow => SumChildCounts(TreeKey.GetDescendantPrefix(path, levelsBelow)))
            .Prepend(Find(path)?.Children.Count ?? 0)
            .TakeWhile(count => count > 0)
            .Sum();

    /// <summary>Returns the paths of a lease's ephemeral nodes, in ordinal order.</summary>
    public ImmutableSortedSet<string> GetEphemerals(ulong leaseId) => GetEphemeralPaths(leaseId).Paths;

    internal EphemeralPaths GetEphemeralPaths(ulong leaseId) =>
        EphemeralsByLease.GetValueOrDefault(leaseId, EphemeralPaths.Empty);

    private int SumChildCounts(byte[] prefix) =>
        ChildRecords
            .EnumerateFrom(prefix)
            .TakeWhile(record => SortedRecords.GetKey(record).StartsWith(prefix))
            .Sum(record => ChildStatistics.Read(TreeKey.SkipRecordHeader(record).Span).Count);

    private IEnumerable<byte[]> EnumerateRecords(byte[] prefix, byte[] from) =>
        NodeRecords.EnumerateFrom(from).TakeWhile(record => SortedRecords.GetKey(record).StartsWith(prefix));
}

/// <summary>A container or TTL node, and the cluster time from which it can be deleted.</summary>
internal readonly record struct SweepEntry(long SweepAtMs, string Path) : IComparable<SweepEntry>
{
    public int CompareTo(SweepEntry other) =>
        SweepAtMs == other.SweepAtMs ? string.CompareOrdinal(Path, other.Path) : SweepAtMs.CompareTo(other.SweepAtMs);
}
