using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Storage.RocksDb;

/// <summary>Encodes the items of the history for RocksDB, and filters them during compactions.</summary>
internal static class RocksDbItems
{
    public const int KeyBytes = 24;

    /// <summary>The longest encoding of the stamp that precedes each value.</summary>
    public const int MaxStampBytes = 10;

    private static readonly nint FilterName = Marshal.StringToCoTaskMemUTF8("ordo-retention");

    /// <summary>Writes a key in big-endian order, so that its bytes sort like its fields.</summary>
    public static void WriteKey(Span<byte> bytes, HistoryKey key)
    {
        BinaryPrimitives.WriteUInt64BigEndian(bytes, key.Scope);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[8..], key.Partition);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[16..], key.Offset);
    }

    public static void WriteValue(ByteWriter writer, in HistoryItem item)
    {
        writer.WriteVarInt64(item.Stamp);
        writer.WriteBytes(item.Value.Span);
    }

    public static HistoryKey ReadKey(ReadOnlySpan<byte> key) =>
        key.Length == KeyBytes
            ? new HistoryKey(
                BinaryPrimitives.ReadUInt64BigEndian(key),
                BinaryPrimitives.ReadUInt64BigEndian(key[8..]),
                BinaryPrimitives.ReadUInt64BigEndian(key[16..])
            )
            : throw new HistoryReadException("The history store contains an invalid key.");

    public static HistoryItem Read(HistoryKey key, ReadOnlySpan<byte> value)
    {
        var reader = new ByteReader(value);
        var stamp = reader.ReadVarInt64();
        return reader.HasFailed
            ? throw new HistoryReadException("The history store contains an invalid item.")
            : new HistoryItem(key, stamp, value[reader.Position..].ToArray());
    }

    /// <summary>Returns whether a compaction may drop an item. A malformed one stays, so that its reads fail.</summary>
    public static bool IsDeleted(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Func<ulong, long, bool> isRetained)
    {
        var reader = new ByteReader(value);
        var stamp = reader.ReadVarInt64();
        var isWellFormed = key.Length == KeyBytes && !reader.HasFailed;
        return isWellFormed && !isRetained(ReadKey(key).Scope, stamp);
    }

    /// <summary>Creates a compaction filter, which must outlive its database.</summary>
    /// <param name="isRetained">Receives the scope and the stamp of an item, on a thread of RocksDB.</param>
    public static unsafe nint CreateFilter(Func<ulong, long, bool> isRetained) =>
        RocksDbApi.CreateFilter(GCHandle.ToIntPtr(GCHandle.Alloc(isRetained)), &FreeState, &ShouldRemove, &GetName);

    [UnmanagedCallersOnly]
    private static void FreeState(nint state) => GCHandle.FromIntPtr(state).Free();

    [UnmanagedCallersOnly]
    private static nint GetName(nint state) => FilterName;

    [UnmanagedCallersOnly]
    private static byte ShouldRemove(
        nint state,
        int level,
        nint key,
        nint keyLength,
        nint value,
        nint valueLength,
        nint newValue,
        nint newValueLength,
        nint isValueChanged
    )
    {
        var isRetained = (Func<ulong, long, bool>)GCHandle.FromIntPtr(state).Target!;
        var isDeleted = IsDeleted(RocksDbApi.AsSpan(key, keyLength), RocksDbApi.AsSpan(value, valueLength), isRetained);
        return isDeleted ? (byte)1 : (byte)0;
    }
}
