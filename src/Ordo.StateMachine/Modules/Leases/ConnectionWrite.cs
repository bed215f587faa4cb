using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Identifies a write by the client connection that sent it, and by its place among that connection's writes.
/// </summary>
/// <remarks>
/// A client may send many writes without waiting for their results. They must take effect in order and without a gap,
/// even if an overloaded member drops one of them. They must also not take effect after the client has reconnected.
/// The state machine therefore accepts only the next write of the lease's current connection.
/// </remarks>
/// <param name="ConnectionId">
/// The log position of the command that granted or resumed the lease for this connection.
/// </param>
/// <param name="Number">1 for the connection's first write, 2 for the second, and so on.</param>
public readonly record struct ConnectionWrite(ulong ConnectionId, ulong Number)
{
    /// <summary>Returns the write that follows this one.</summary>
    public ConnectionWrite GetNext() => this with { Number = Number + 1 };

    internal static ConnectionWrite Read(ref ByteReader reader) => new(reader.ReadVarUInt64(), reader.ReadVarUInt64());

    internal static ConnectionWrite? ReadOptional(ref ByteReader reader) => reader.ReadBool() ? Read(ref reader) : null;

    internal static void WriteOptional(ByteWriter writer, ConnectionWrite? write)
    {
        writer.WriteBool(write.HasValue);
        write?.WriteTo(writer);
    }

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(ConnectionId);
        writer.WriteVarUInt64(Number);
    }
}
