using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a client has proved about itself, for comparison with ACL entries.</summary>
/// <param name="DigestIds">One ID of the form <c>USER:HASH</c> for each password that the client has sent.</param>
/// <param name="Ipv4Address">The client's address, with the first octet in the highest byte, or null.</param>
/// <param name="IsSuperUser">
/// Whether the client has sent the password of the super user, to whom no ACL applies.
/// </param>
public sealed record AclIdentity(IReadOnlyList<string> DigestIds, uint? Ipv4Address = null, bool IsSuperUser = false)
{
    private const int MaxDigestIds = 16;
    private const int MaxDigestIdLength = 256;

    /// <summary>The identity that matches only <c>world:anyone</c>.</summary>
    public static AclIdentity Anyone { get; } = new(DigestIds: []);

    /// <summary>Returns an error message if the identity is too large for a command, and otherwise null.</summary>
    public string? Validate() =>
        DigestIds.Count <= MaxDigestIds && DigestIds.All(id => id.Length <= MaxDigestIdLength)
            ? null
            : $"A client can have at most {MaxDigestIds} digest IDs of at most {MaxDigestIdLength} characters.";

    internal static AclIdentity Read(ref ByteReader reader)
    {
        var count = reader.ReadBoundedVarInt32(MaxDigestIds);
        var digestIds = count == 0 ? [] : new string[count];
        for (var i = 0; i < count; i++)
        {
            digestIds[i] = reader.ReadString();
        }

        return new AclIdentity(digestIds, reader.ReadBool() ? reader.ReadUInt32() : null, reader.ReadBool());
    }

    internal bool HasDigestId(ReadOnlySpan<char> id)
    {
        for (var i = 0; i < DigestIds.Count; i++)
        {
            if (id.SequenceEqual(DigestIds[i]))
            {
                return true;
            }
        }

        return false;
    }

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)DigestIds.Count);
        foreach (var id in DigestIds)
        {
            writer.WriteString(id);
        }

        writer.WriteBool(Ipv4Address.HasValue);
        if (Ipv4Address is { } address)
        {
            writer.WriteUInt32(address);
        }

        writer.WriteBool(IsSuperUser);
    }
}
