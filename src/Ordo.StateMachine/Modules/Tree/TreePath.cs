using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>
/// Checks and splits paths such as <c>/app/config</c>, which name tree nodes and appear in permissions.
/// </summary>
/// <remarks>The rules are those of the ZooKeeper Programmer's Guide, section "The ZooKeeper Data Model".</remarks>
public static class TreePath
{
    /// <summary>The longest path, in UTF-8 bytes.</summary>
    public const int MaxBytes = 4096;

    /// <summary>The most names in a path. Each change of a node looks for watches on all of its ancestors.</summary>
    public const int MaxDepth = 64;

    public const string Root = "/";

    /// <summary>
    /// The node in which ZooKeeper clients look for the addresses of the servers. Ordo leaves it empty.
    /// </summary>
    public const string ZooKeeperConfig = "/zookeeper/config";

    /// <summary>Returns whether a node can have this path.</summary>
    public static bool IsValid(string path)
    {
        if (path == Root)
        {
            return true;
        }

        if (!path.StartsWith('/') || IsTooLong(path) || ContainsForbiddenCharacter(path))
        {
            return false;
        }

        var names = path.AsSpan(1);
        foreach (var name in names.Split('/'))
        {
            if (names[name] is "" or "." or "..")
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the path without its last name. The parent of the root is the root.</summary>
    public static ReadOnlySpan<char> GetParent(ReadOnlySpan<char> path) =>
        path.LastIndexOf('/') is > 0 and var slash ? path[..slash] : Root;

    /// <summary>Returns whether a path is the root of a subtree or lies below that root.</summary>
    public static bool IsInSubtree(ReadOnlySpan<char> path, ReadOnlySpan<char> subtree) =>
        path.StartsWith(subtree) && (subtree is Root || path.Length == subtree.Length || path[subtree.Length] == '/');

    internal static bool IsTooLong(ReadOnlySpan<char> path) =>
        Encoding.UTF8.GetByteCount(path) > MaxBytes || path.Count('/') > MaxDepth;

    /// <summary>
    /// Looks for control characters, surrogates, private-use characters and Unicode's "Specials" block.
    /// </summary>
    private static bool ContainsForbiddenCharacter(ReadOnlySpan<char> path) =>
        path.ContainsAnyInRange('\u0000', '\u001F')
        || path.ContainsAnyInRange('\u007F', '\u009F')
        || path.ContainsAnyInRange('\uD800', '\uF8FF')
        || path.ContainsAnyInRange('\uFFF0', '\uFFFF');
}
