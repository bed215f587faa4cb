using System.Buffers.Binary;

namespace Ordo.Transfer.Core.Wire;

/// <summary>A random 16-byte value that each side contributes to make the session keys unique.</summary>
internal readonly record struct Nonce(UInt128 Value)
{
    public const int Size = 16;

    public static Nonce Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadUInt128LittleEndian(bytes));

    public void Write(Span<byte> bytes) => BinaryPrimitives.WriteUInt128LittleEndian(bytes, Value);
}
