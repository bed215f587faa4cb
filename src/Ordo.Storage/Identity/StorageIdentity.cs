using System.Buffers.Binary;
using Ordo.Primitives;

namespace Ordo.Storage;

/// <summary>The cluster and member that own a file. Every log segment and manifest stores this identity.</summary>
public readonly record struct StorageIdentity(Guid ClusterId, MemberId Member)
{
    /// <summary>
    /// The encoded size of the cluster ID (16 bytes, big-endian) and the member number (4 bytes, little-endian).
    /// </summary>
    internal const int Size = 20;

    public override string ToString() => $"member {Member} of cluster {ClusterId}";

    internal static StorageIdentity Read(ReadOnlySpan<byte> bytes) =>
        new(new Guid(bytes[..16], bigEndian: true), new MemberId(BinaryPrimitives.ReadInt32LittleEndian(bytes[16..])));

    internal void Write(Span<byte> bytes)
    {
        ClusterId.TryWriteBytes(bytes, bigEndian: true, out _);
        BinaryPrimitives.WriteInt32LittleEndian(bytes[16..], Member.Value);
    }
}
