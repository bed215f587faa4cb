using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Counts the ancestors of paths for <see cref="TreeRules.MaxAncestors"/>.</summary>
/// <remarks>Each slash ends one ancestor. In ordinal order, a path shares the most ancestors with a neighbor.</remarks>
internal static class Ancestors
{
    public static int CountDistinct(IEnumerable<string> paths)
    {
        var count = 0;
        var previous = "";
        foreach (var path in paths.Order(StringComparer.Ordinal))
        {
            count += CountUnshared(path, previous);
            previous = path;
        }

        return count;
    }

    /// <summary>Counts the ancestors of a path that are not ancestors of the other path, which may be empty.</summary>
    public static int CountUnshared(string path, string other) =>
        path.AsSpan(path.AsSpan().CommonPrefixLength(other)).Count('/');
}
