using System;
using System.Collections.Immutable;

namespace Ordo.StateMachine;

/// <summary>The paths of one lease's ephemeral nodes, and the sum of their lengths.</summary>
internal sealed record EphemeralPaths(ImmutableSortedSet<string> Paths, int TotalLength)
{
    public static EphemeralPaths Empty { get; } = new(ImmutableSortedSet.Create<string>(StringComparer.Ordinal), 0);

    public bool HasCapacityFor(string path) =>
        Paths.Count < TreeRules.MaxEphemeralsPerLease
        && TotalLength + path.Length <= TreeRules.MaxEphemeralPathLengthPerLease;

    public EphemeralPaths Add(string path) => new(Paths.Add(path), TotalLength + path.Length);

    public EphemeralPaths Remove(string path) => new(Paths.Remove(path), TotalLength - path.Length);
}
