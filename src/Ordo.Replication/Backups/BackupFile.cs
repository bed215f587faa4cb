using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Reads and writes backup files. A file contains the magic bytes, the cluster ID, a snapshot of the state and a
/// CRC-32C of all of these.
/// </summary>
public static class BackupFile
{
    private const int HeaderBytes = 8 + 16;
    private const int ChecksumBytes = sizeof(uint);
    private const int ReadBufferBytes = 1024 * 1024;

    /// <summary>The first bytes of a backup. The last one is the format version, as a digit.</summary>
    private static ReadOnlySpan<byte> Magic => "ORDOBAK2"u8;

    /// <summary>Writes a backup to the sink in chunks. Each chunk is valid only during the call.</summary>
    public static void Write(Guid clusterId, StateSnapshot snapshot, Action<ReadOnlySpan<byte>> sink)
    {
        var checksum = 0u;
        Span<byte> header = stackalloc byte[HeaderBytes];
        Magic.CopyTo(header);
        clusterId.TryWriteBytes(header[Magic.Length..], bigEndian: true, out _);
        WriteChunk(header);
        snapshot.WriteTo(WriteChunk);
        Span<byte> trailer = stackalloc byte[ChecksumBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(trailer, checksum);
        sink(trailer);

        void WriteChunk(ReadOnlySpan<byte> bytes)
        {
            checksum = Crc32C.Compute(bytes, checksum);
            sink(bytes);
        }
    }

    /// <summary>Verifies a backup and loads its state.</summary>
    /// <exception cref="InvalidDataException">The file is not a valid backup in the current format.</exception>
    public static (Guid ClusterId, OrdoState State) Read(Stream file, ModuleSet? modules = null)
    {
        var clusterId = ReadVerifiedClusterId(file);
        var loader = new StateSnapshotLoader(modules);
        file.Position = HeaderBytes;
        foreach (var chunk in ReadChunks(file, file.Length - HeaderBytes - ChecksumBytes))
        {
            loader.LoadChunk(chunk.Span);
        }

        return (clusterId, loader.Complete());
    }

    /// <summary>Verifies the checksum of a backup and returns the ID of its cluster.</summary>
    /// <exception cref="InvalidDataException">The file is not a valid backup in the current format.</exception>
    public static Guid ReadVerifiedClusterId(Stream file)
    {
        if (!file.CanSeek)
        {
            throw new InvalidDataException("A backup cannot be read from a pipe. Save it to a file first.");
        }

        Span<byte> header = stackalloc byte[HeaderBytes];
        file.Position = 0;
        if (
            file.ReadAtLeast(header, HeaderBytes, throwOnEndOfStream: false) < HeaderBytes
            || !header.StartsWith(Magic[..^1])
        )
        {
            throw new InvalidDataException("The file is not an Ordo backup. If it is compressed, decompress it.");
        }

        if (!header.StartsWith(Magic))
        {
            throw new InvalidDataException(
                $"The backup has format version {(char)header[Magic.Length - 1]}, but this version of Ordo reads only "
                    + $"format version {(char)Magic[^1]}. Restore the backup with the version of Ordo that wrote it."
            );
        }

        var checksum = Crc32C.Compute(header);
        foreach (var chunk in ReadChunks(file, file.Length - HeaderBytes - ChecksumBytes))
        {
            checksum = Crc32C.Compute(chunk.Span, checksum);
        }

        Span<byte> trailer = stackalloc byte[ChecksumBytes];
        return
            file.ReadAtLeast(trailer, ChecksumBytes, throwOnEndOfStream: false) == ChecksumBytes
            && BinaryPrimitives.ReadUInt32LittleEndian(trailer) == checksum
            ? new Guid(header[Magic.Length..], bigEndian: true)
            : throw new InvalidDataException("The backup is truncated or corrupt. Use another backup.");
    }

    private static IEnumerable<ReadOnlyMemory<byte>> ReadChunks(Stream file, long length)
    {
        var buffer = new byte[ReadBufferBytes];
        while (length > 0 && file.Read(buffer, 0, (int)Math.Min(ReadBufferBytes, length)) is > 0 and var count)
        {
            length -= count;
            yield return buffer.AsMemory(0, count);
        }
    }
}
