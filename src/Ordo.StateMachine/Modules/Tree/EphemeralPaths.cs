using System;
using System.Collections.Immutable;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>The paths of one lease's ephemeral nodes, with the totals that <see cref="TreeRules"/> limits.</summary>
internal sealed record EphemeralPaths(ImmutableSortedSet<string> Paths, int TotalBytes, int AncestorCount)
{
    public static EphemeralPaths Empty { get; } = new(ImmutableSortedSet.Create<string>(StringComparer.Ordinal), 0, 0);

    public bool HasCapacityFor(string path) =>
        Paths.Count < TreeRules.MaxEphemeralsPerLease
        && TotalBytes + Encoding.UTF8.GetByteCount(path) <= TreeRules.MaxEphemeralPathBytesPerLease
        && AncestorCount + CountUnsharedAncestors(path, Paths) <= TreeRules.MaxAncestors;

    public EphemeralPaths Add(string path) =>
        new(
            Paths.Add(path),
            TotalBytes + Encoding.UTF8.GetByteCount(path),
            AncestorCount + CountUnsharedAncestors(path, Paths)
        );

    public EphemeralPaths Remove(string path)
    {
        var others = Paths.Remove(path);
        return new(
            others,
            TotalBytes - Encoding.UTF8.GetByteCount(path),
            AncestorCount - CountUnsharedAncestors(path, others)
        );
    }

    /// <param name="others">A set that does not contain the path.</param>
    private static int CountUnsharedAncestors(string path, ImmutableSortedSet<string> others)
    {
        var index = ~others.IndexOf(path);
        var previous = index > 0 ? others[index - 1] : "";
        var next = index < others.Count ? others[index] : "";
        return Math.Min(Ancestors.CountUnshared(path, previous), Ancestors.CountUnshared(path, next));
    }
}
