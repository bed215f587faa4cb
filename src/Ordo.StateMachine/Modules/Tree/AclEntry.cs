using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What an ACL entry allows. The values are those of ZooKeeper.</summary>
[Flags]
public enum NodePermissions
{
    None = 0,

    /// <summary>Read the data, the ACL and the names of the children.</summary>
    Read = 1,

    /// <summary>Set the data.</summary>
    Write = 2,

    /// <summary>Create children.</summary>
    Create = 4,

    /// <summary>Delete children.</summary>
    Delete = 8,

    /// <summary>Read and set the ACL.</summary>
    Admin = 16,

    All = Read | Write | Create | Delete | Admin,
}

/// <summary>One entry of an access control list (ZooKeeper Programmer's Guide, "Builtin ACL Schemes").</summary>
public readonly record struct AclEntry(NodePermissions Permissions, string Scheme, string Id)
{
    /// <summary>The scheme whose only ID, <c>anyone</c>, matches every client.</summary>
    public const string WorldScheme = "world";

    /// <summary>The scheme whose IDs have the form <c>USER:HASH</c>.</summary>
    public const string DigestScheme = "digest";

    /// <summary>The scheme whose IDs are IPv4 addresses, or networks such as <c>10.0.0.0/8</c>.</summary>
    public const string IpScheme = "ip";

    /// <summary>
    /// A scheme for requests only. Such an entry is replaced with one for each digest ID of the sender.
    /// </summary>
    public const string AuthScheme = "auth";

    private const int AddressBits = 32;

    /// <summary>The entry that allows every client to do everything.</summary>
    public static AclEntry Open => new(NodePermissions.All, WorldScheme, "anyone");

    /// <summary>Whether the entry can be stored in a node.</summary>
    internal bool IsValid =>
        Scheme switch
        {
            WorldScheme => Id == Open.Id,
            DigestScheme => Id.Split(':') is [_, not ""],
            IpScheme => TryParseNetwork(Id, out _, out _),
            _ => false,
        };

    internal static AclEntry[] ReadList(ref ByteReader reader)
    {
        var entries = new AclEntry[reader.ReadBoundedVarInt32(reader.RemainingBytes)];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new AclEntry((NodePermissions)reader.ReadVarInt64(), reader.ReadString(), reader.ReadString());
        }

        return entries;
    }

    internal static void WriteList(ByteWriter writer, IReadOnlyList<AclEntry> entries)
    {
        writer.WriteVarUInt64((ulong)entries.Count);
        foreach (var entry in entries)
        {
            writer.WriteVarInt64((int)entry.Permissions);
            writer.WriteString(entry.Scheme);
            writer.WriteString(entry.Id);
        }
    }

    /// <summary>
    /// Returns an upper bound for the encoded size of the entries, both before and after each <see cref="AuthScheme"/>
    /// entry is replaced with the sender's digest IDs.
    /// </summary>
    internal static long MeasureList(IReadOnlyList<AclEntry>? entries, AclIdentity sender)
    {
        if (entries is null)
        {
            return 0;
        }

        var authEntryCount = entries.Count(entry => entry.Scheme == AuthScheme);
        var replacementBytes = sender.DigestIds.Sum(id => Measure(DigestScheme, id));
        return entries.Sum(entry => Measure(entry.Scheme, entry.Id)) + (authEntryCount * replacementBytes);

        static long Measure(string scheme, string id)
        {
            const long permissionsAndLengthsBytes = 11;
            return permissionsAndLengthsBytes + Encoding.UTF8.GetByteCount(scheme) + Encoding.UTF8.GetByteCount(id);
        }
    }

    /// <summary>Returns whether the encoded ACL of a node gives a client at least one of the permissions.</summary>
    /// <remarks>
    /// This runs on the event loop for each operation and each recursive watch, so it creates no entries.
    /// </remarks>
    internal static bool ListAllowsAny(ReadOnlySpan<byte> list, NodePermissions permissions, AclIdentity identity)
    {
        Span<char> idBuffer = stackalloc char[list.Length];
        var reader = new ByteReader(list);
        for (var count = reader.ReadBoundedVarInt32(list.Length); count > 0; count--)
        {
            var granted = (NodePermissions)reader.ReadVarInt64();
            var scheme = reader.ReadLengthPrefixedBytes();
            var id = reader.ReadLengthPrefixedBytes();
            if ((granted & permissions) != NodePermissions.None && Matches(scheme, id, idBuffer, identity))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Matches(
        ReadOnlySpan<byte> scheme,
        ReadOnlySpan<byte> utf8Id,
        Span<char> buffer,
        AclIdentity identity
    )
    {
        // Decoding the ID is most of the work, and most checks are for a client without digest IDs.
        if (identity.DigestIds.Count == 0 && Ascii.Equals(scheme, DigestScheme))
        {
            return false;
        }

        var id = buffer[..Encoding.UTF8.GetChars(utf8Id, buffer)];
        if (Ascii.Equals(scheme, IpScheme))
        {
            return identity.Ipv4Address is { } address
                && TryParseNetwork(id, out var network, out var mask)
                && (address & mask) == (network & mask);
        }

        return Ascii.Equals(scheme, DigestScheme) ? identity.HasDigestId(id) : Ascii.Equals(scheme, WorldScheme);
    }

    /// <remarks>
    /// The framework's parser also accepts octal and shortened addresses, and its rules could change between the
    /// versions that different members run.
    /// </remarks>
    private static bool TryParseNetwork(ReadOnlySpan<char> id, out uint network, out uint mask)
    {
        network = 0;
        mask = 0;
        var slash = id.IndexOf('/');
        var address = slash < 0 ? id : id[..slash];
        var prefixLength = slash < 0 ? AddressBits : ParseByte(id[(slash + 1)..]);
        if (prefixLength is not <= AddressBits || address.Count('.') != 3)
        {
            return false;
        }

        foreach (var range in address.Split('.'))
        {
            if (ParseByte(address[range]) is not { } octet)
            {
                return false;
            }

            network = (network << 8) | (uint)octet;
        }

        mask = unchecked((uint)(ulong.MaxValue << (AddressBits - prefixLength.Value)));
        return true;

        static int? ParseByte(ReadOnlySpan<char> text) =>
            byte.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) ? value : null;
    }
}
