using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// A backup: the state at one position as an image, with a mark and the cluster's id before it and a CRC-32C behind.
/// </summary>
public static class BackupFile
{
    private const int HeadBytes = 8 + 16;
    private const int ChecksumBytes = sizeof(uint);
    private const int PartBytes = 1024 * 1024;

    private static ReadOnlySpan<byte> Mark => "ORDOBAK1"u8;

    /// <summary>Hands a backup out in pieces, which are valid only during the call.</summary>
    public static void Write(Guid cluster, StateImage image, Action<ReadOnlySpan<byte>> sink)
    {
        var checksum = 0u;
        Span<byte> head = stackalloc byte[HeadBytes];
        Mark.CopyTo(head);
        cluster.TryWriteBytes(head[Mark.Length..], bigEndian: true, out _);
        Put(head);
        image.Write(Put);
        Span<byte> end = stackalloc byte[ChecksumBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(end, checksum);
        sink(end);

        void Put(ReadOnlySpan<byte> bytes)
        {
            checksum = Crc32C.Of(bytes, checksum);
            sink(bytes);
        }
    }

    /// <summary>Reads a backup from the beginning to its end.</summary>
    /// <exception cref="InvalidDataException">It is none, or not whole.</exception>
    public static (Guid Cluster, OrdoState State) Read(Stream file)
    {
        var cluster = Check(file);
        var state = new StateLoader();
        file.Position = HeadBytes;
        foreach (var part in Parts(file, file.Length - HeadBytes - ChecksumBytes))
        {
            state.Feed(part.Span);
        }

        return (cluster, state.Finish());
    }

    /// <summary>Compares a backup with its checksum, and gives the id of its cluster.</summary>
    /// <exception cref="InvalidDataException">It is none, or not whole.</exception>
    public static Guid Check(Stream file)
    {
        Span<byte> head = stackalloc byte[HeadBytes];
        file.Position = 0;
        if (file.ReadAtLeast(head, HeadBytes, throwOnEndOfStream: false) < HeadBytes || !head.StartsWith(Mark))
        {
            throw new InvalidDataException("This is no backup of an Ordo cluster.");
        }

        var checksum = Crc32C.Of(head);
        foreach (var part in Parts(file, file.Length - HeadBytes - ChecksumBytes))
        {
            checksum = Crc32C.Of(part.Span, checksum);
        }

        Span<byte> end = stackalloc byte[ChecksumBytes];
        return
            file.ReadAtLeast(end, ChecksumBytes, throwOnEndOfStream: false) == ChecksumBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(end) == checksum
            ? new Guid(head[Mark.Length..], bigEndian: true)
            : throw new InvalidDataException("The backup is cut off or damaged. Take another one.");
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Parts(Stream file, long length)
    {
        var buffer = new byte[PartBytes];
        while (length > 0 && file.Read(buffer, 0, (int)Math.Min(PartBytes, length)) is > 0 and var count)
        {
            length -= count;
            yield return buffer.AsMemory(0, count);
        }
    }
}
