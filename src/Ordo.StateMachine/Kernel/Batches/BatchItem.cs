using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One command of a <see cref="BatchCommand"/>.</summary>
public readonly record struct BatchItem(Command Command, SessionRequestId? SessionRequestId = null)
{
    internal string? Validate() =>
        Command.GetDefinition().IsBatchable
            ? Command.Validate() ?? Command.Fence?.Validate() ?? SessionRequestId?.Validate()
            : $"A {Command.GetType().Name} cannot be part of a batch.";

    /// <summary>Writes what <see cref="BatchReader"/> reads.</summary>
    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteBool(SessionRequestId.HasValue);
        SessionRequestId?.WriteTo(writer);
        writer.WriteBool(Command.Fence is not null);
        Command.Fence?.WriteTo(writer);

        var lengthOffset = writer.Length;
        writer.WriteUInt32(0);
        Command.WriteTo(writer);
        var bodyLength = writer.Length - lengthOffset - sizeof(int);
        BinaryPrimitives.WriteInt32LittleEndian(writer.GetWrittenSlice(lengthOffset, sizeof(int)), bodyLength);
    }
}
