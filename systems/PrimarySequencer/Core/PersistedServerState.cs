using Ordo.Primitives;

namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>How the servers agree on the order of requests.</summary>
internal enum OrderingProtocol
{
    Primary,
    Multicast,
}

/// <summary>Everything that a server stores. It is one record, which replaces the previous one.</summary>
/// <param name="Protocol">The protocol that the server runs.</param>
/// <param name="ServerCount">The number of configured servers, which determines what a quorum is.</param>
/// <param name="View">The highest view that the server has joined. For multicast, it is the epoch number.</param>
/// <param name="LastIssuedId">
/// The highest ID that the server has stored. It never decreases. For multicast, it is the highest reserved ID.
/// </param>
internal sealed record PersistedServerState(OrderingProtocol Protocol, int ServerCount, long View, long LastIssuedId)
{
    private const string FormatId = "ordo systems primary 1";

    /// <summary>
    /// Whether the state is still empty, which means that its view number and its last ID are both 0.
    /// </summary>
    public bool IsNew => View == 0 && LastIssuedId == 0;

    /// <summary>Returns the latest state, or null if there are no records.</summary>
    /// <exception cref="FormatException">The records have another format.</exception>
    public static PersistedServerState? DecodeLatest(IReadOnlyList<byte[]> records)
    {
        if (records.Count == 0)
        {
            return null;
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.ReadString();
        var protocol = (OrderingProtocol)reader.ReadBoundedVarInt32((int)OrderingProtocol.Multicast);
        var state = new PersistedServerState(
            protocol,
            reader.ReadBoundedVarInt32(int.MaxValue),
            reader.ReadVarInt64(),
            reader.ReadVarInt64()
        );
        return format == FormatId && reader.IsFullyConsumed
            ? state
            : throw new FormatException($"The journal's records are not in the expected format {FormatId}.");
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(capacity: 64);
        writer.WriteString(FormatId);
        writer.WriteVarUInt64((ulong)Protocol);
        writer.WriteVarUInt64((ulong)ServerCount);
        writer.WriteVarInt64(View);
        writer.WriteVarInt64(LastIssuedId);
        return writer.ToArray();
    }
}
