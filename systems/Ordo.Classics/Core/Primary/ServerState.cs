using Ordo.Primitives;

namespace Ordo.Classics.Core.Primary;

/// <summary>How the servers agree on the order of requests.</summary>
internal enum Protocol
{
    Primary,
    Multicast,
}

/// <summary>Everything that a server stores. It is one record, which replaces the previous one.</summary>
/// <param name="Protocol">The protocol that the server runs.</param>
/// <param name="Servers">The number of configured servers, which determines what a quorum is.</param>
/// <param name="View">The highest view that the server has joined. Under multicast, it is the epoch's number.</param>
/// <param name="LastId">The highest ID that the server has stored. It never decreases.</param>
internal sealed record ServerState(Protocol Protocol, int Servers, long View, long LastId)
{
    private const string Format = "ordo classic primary 1";

    /// <summary>Whether the server has neither joined a view nor seen an ID.</summary>
    public bool IsNew => View == 0 && LastId == 0;

    /// <summary>Returns the latest state, or null if there are no records.</summary>
    /// <exception cref="FormatException">The records have another format.</exception>
    public static ServerState? Decode(IReadOnlyList<byte[]> records)
    {
        if (records.Count == 0)
        {
            return null;
        }

        var reader = new ByteReader(records[^1]);
        var format = reader.Text();
        var protocol = (Protocol)reader.Count((int)Protocol.Multicast);
        var state = new ServerState(protocol, reader.Count(int.MaxValue), reader.Signed(), reader.Signed());
        return format == Format && reader.IsComplete
            ? state
            : throw new FormatException($"The records do not have the format {Format}.");
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(capacity: 64);
        writer.Text(Format);
        writer.Var((ulong)Protocol);
        writer.Var((ulong)Servers);
        writer.Signed(View);
        writer.Signed(LastId);
        return writer.ToArray();
    }
}
