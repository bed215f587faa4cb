using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Interns ACLs, because small commands can change nodes with large ACLs again and again.</summary>
/// <remarks>A copy lives as long as a change refers to it. Its lifetime affects no result of a command.</remarks>
internal sealed class SharedAclTable
{
    private const int MinPurgeCount = 1024;

    private Dictionary<int, WeakReference<SharedAcl>> _copiesByHash = [];
    private int _purgeCount = MinPurgeCount;
    private long _lastId;

    public SharedAcl Intern(NodeAcl acl)
    {
#pragma warning disable RS0030 // This hash depends on the content, and affects no result.
        var hash = acl.GetHashCode();
#pragma warning restore RS0030
        if (_copiesByHash.TryGetValue(hash, out var known) && known.TryGetTarget(out var copy) && copy.Value == acl)
        {
            return copy;
        }

        if (_copiesByHash.Count >= _purgeCount)
        {
            _copiesByHash = _copiesByHash.Where(entry => entry.Value.TryGetTarget(out _)).ToDictionary();
            _purgeCount = Math.Max(2 * _copiesByHash.Count, MinPurgeCount);
        }

        copy = new SharedAcl(++_lastId, acl.Copy());
        _copiesByHash[hash] = new WeakReference<SharedAcl>(copy);
        return copy;
    }
}
