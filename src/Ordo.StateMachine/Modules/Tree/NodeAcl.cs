using System;
using System.Collections.Generic;
using System.Linq;
using System.Runtime.InteropServices;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The access control list of a node. The default value allows every client to do everything.</summary>
public readonly record struct NodeAcl
{
    internal NodeAcl(ReadOnlyMemory<byte> encoded) => Encoded = encoded;

    /// <summary>The size of the ACL, which is also a measure of the time to check it.</summary>
    public int SizeBytes => Encoded.Length;

    /// <summary>The encoded entries. This is empty for the open ACL, which most nodes have.</summary>
    internal ReadOnlyMemory<byte> Encoded { get; }

    /// <summary>Whether some clients may not read the node.</summary>
    internal bool RestrictsReading => !AllowsAny(NodePermissions.Read, AclIdentity.Anyone);

    public IReadOnlyList<AclEntry> GetEntries()
    {
        var reader = new ByteReader(Encoded.Span);
        return Encoded.IsEmpty ? [AclEntry.Open] : AclEntry.ReadList(ref reader);
    }

    /// <summary>Returns an equal ACL that does not keep the record of its node in memory.</summary>
    public NodeAcl Copy() => new(Encoded.ToArray());

    public bool Equals(NodeAcl other) => Encoded.Span.SequenceEqual(other.Encoded.Span);

    /// <remarks>The runtime's string hash is seeded randomly, so a client cannot choose ACLs that collide.</remarks>
    public override int GetHashCode() =>
        string.GetHashCode(MemoryMarshal.Cast<byte, char>(Encoded.Span), StringComparison.Ordinal);

    /// <summary>
    /// Builds the ACL that a client has requested. Returns null if it is empty, too large or invalid.
    /// </summary>
    /// <param name="requested">The entries, or null for the open ACL.</param>
    internal static NodeAcl? Resolve(IReadOnlyList<AclEntry>? requested, AclIdentity sender)
    {
        if (requested is null || (requested is [var only] && only == AclEntry.Open))
        {
            return default(NodeAcl);
        }

        var entries = new List<AclEntry>();
        foreach (var entry in requested.Distinct())
        {
            if (entry.Scheme == AclEntry.AuthScheme && sender.DigestIds.Count > 0)
            {
                entries.AddRange(
                    sender.DigestIds.Select(id => new AclEntry(entry.Permissions, AclEntry.DigestScheme, id))
                );
            }
            else if (entry.IsValid)
            {
                entries.Add(entry);
            }
            else
            {
                return null;
            }

            if (entries.Count > TreeRules.MaxAclEntries)
            {
                return null;
            }
        }

        var writer = new ByteWriter();
        AclEntry.WriteList(writer, entries);
        return entries.Count > 0 && writer.Length <= TreeRules.MaxAclBytes ? new NodeAcl(writer.ToArray()) : null;
    }

    /// <summary>Returns whether the client has at least one of the permissions.</summary>
    internal bool AllowsAny(NodePermissions permissions, AclIdentity identity) =>
        Encoded.IsEmpty || AclEntry.ListAllowsAny(Encoded.Span, permissions, identity);
}
