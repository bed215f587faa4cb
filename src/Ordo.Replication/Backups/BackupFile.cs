using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Reads and writes backup files. A backup is a snapshot: a header with the manifest, and then each of its files.
/// </summary>
public static class BackupFile
{
    internal const string CorruptMessage = "The backup is truncated or corrupt. Use another backup.";

    private const int ClusterIdBytes = 16;

    /// <summary>The size of the magic bytes, the cluster ID and the length of the manifest.</summary>
    private const int PrefixBytes = 8 + ClusterIdBytes + sizeof(uint);
    private const int MaxManifestBytes = 1024 * 1024;
    private const int ChunkBytes = 64 * 1024;

    /// <summary>The first bytes of a backup. The last one is the format version, as a digit.</summary>
    private static ReadOnlySpan<byte> Magic => "ORDOBAK3"u8;

    /// <summary>Lazily encodes a saved snapshot. Each chunk is valid until the next one is read.</summary>
    /// <exception cref="CorruptSnapshotException">A file is damaged.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(
        Guid clusterId,
        SnapshotStore snapshots,
        SnapshotManifest manifest
    )
    {
        var encodedManifest = new ByteWriter();
        manifest.Write(encodedManifest);
        var header = new ByteWriter();
        header.WriteBytes(Magic);
        header.WriteBytes(clusterId.ToByteArray(bigEndian: true));
        header.WriteUInt32((uint)encodedManifest.Length);
        header.WriteBytes(encodedManifest.WrittenSpan);
        header.WriteUInt32(Crc32C.Compute(header.WrittenSpan));
        var headerChunks = header.ToArray().Chunk(ChunkBytes).Select(chunk => new ReadOnlyMemory<byte>(chunk));
        return headerChunks.Concat(manifest.Files.SelectMany(snapshots.Read));
    }

    /// <summary>Backs up a small state for tests, in the format of a <see cref="SimpleHistoryStore"/>.</summary>
    public static void Write(Guid clusterId, OrdoState state, Action<ReadOnlySpan<byte>> sink)
    {
        var history = new MemoryHistory();
        foreach (var table in Enum.GetValues<HistoryTable>())
        {
            foreach (var item in state.History.Reader.ReadAll(table))
            {
                history.Add(table, item);
            }
        }

        var snapshots = SnapshotStore.Open(new MemoryDisk(), identity: default);
        using var store = SimpleHistoryStore.Open(snapshots, []);
        FrozenTail[] tails = history.SizeBytes > 0 ? [new FrozenTail(history)] : [];
        var update = new HistoryUpdate(store, tails, HistoryRetention.All, state.HistoryCounts);
        var manifest = StateFiles.Save(snapshots, new SnapshotToSave(default, default, state.CreateSnapshot(), update));
        foreach (var chunk in Encode(clusterId, snapshots, manifest))
        {
            sink(chunk.Span);
        }
    }

    /// <summary>Loads the result of <see cref="Write"/> into memory.</summary>
    public static (Guid ClusterId, OrdoState State) Read(Stream file, ModuleSet? modules = null) =>
        Read(file, new SnapshotImport(new MemoryDisk(), SimpleHistoryStore.Open), modules);

    /// <summary>Unpacks a backup and loads its state, which can read its history until the target is closed.</summary>
    /// <param name="onProgress">Receives the number of bytes that have been unpacked.</param>
    /// <exception cref="InvalidDataException">The file is not a valid backup in the current format.</exception>
    public static (Guid ClusterId, OrdoState State) Read(
        Stream file,
        SnapshotImport target,
        ModuleSet? modules = null,
        Action<long>? onProgress = null
    )
    {
        var (clusterId, manifest) = ReadHeader(file);
        target.CopyFiles(manifest.Files, part => ReadChunks(file, part.SizeBytes), onProgress);
        var state = StateFiles.Load(target.Snapshots, manifest.StateFile, modules ?? OrdoModules.Default);
        target.AttachHistory(state, manifest.HistoryFiles);
        return (clusterId, state);
    }

    /// <summary>Verifies the checksums of a backup and returns the ID of its cluster.</summary>
    /// <param name="onProgress">Receives the number of bytes that have been read.</param>
    /// <exception cref="InvalidDataException">The file is not a valid backup in the current format.</exception>
    public static Guid ReadVerifiedClusterId(Stream file, Action<long>? onProgress = null)
    {
        var (clusterId, manifest) = ReadHeader(file);
        foreach (var part in manifest.Files)
        {
            RequireIntact(SnapshotChecksum.Compute(ReadChunks(file, part.SizeBytes)) == part.Checksum);
            onProgress?.Invoke(file.Position);
        }

        return clusterId;
    }

    private static (Guid ClusterId, SnapshotManifest Manifest) ReadHeader(Stream file)
    {
        if (!file.CanSeek)
        {
            throw new InvalidDataException("A backup cannot be read from a pipe. Save it to a file first.");
        }

        Span<byte> prefix = stackalloc byte[PrefixBytes];
        file.Position = 0;
        if (
            file.ReadAtLeast(prefix, PrefixBytes, throwOnEndOfStream: false) < PrefixBytes
            || !prefix.StartsWith(Magic[..^1])
        )
        {
            throw new InvalidDataException("The file is not an Ordo backup. If it is compressed, decompress it.");
        }

        if (!prefix.StartsWith(Magic))
        {
            throw new InvalidDataException(
                $"The backup has format version {(char)prefix[Magic.Length - 1]}, but this version of Ordo reads only "
                    + $"format version {(char)Magic[^1]}. Restore the backup with the version of Ordo that wrote it."
            );
        }

        var manifestBytes = BinaryPrimitives.ReadUInt32LittleEndian(prefix[^sizeof(uint)..]);
        RequireIntact(manifestBytes <= Math.Min(MaxManifestBytes, file.Length - PrefixBytes - sizeof(uint)));
        var rest = new byte[manifestBytes + sizeof(uint)];
        file.ReadExactly(rest);
        var checksum = Crc32C.Compute(rest.AsSpan(0, (int)manifestBytes), Crc32C.Compute(prefix));
        var reader = new ByteReader(rest);
        var manifest = SnapshotManifest.Read(ref reader);
        RequireIntact(reader.ReadUInt32() == checksum && reader.IsFullyConsumed);
        RequireIntact(manifest.TotalBytes == file.Length - file.Position);
        return (new Guid(prefix.Slice(Magic.Length, ClusterIdBytes), bigEndian: true), manifest);
    }

    private static void RequireIntact(bool condition)
    {
        if (!condition)
        {
            throw new InvalidDataException(CorruptMessage);
        }
    }

    private static IEnumerable<ReadOnlyMemory<byte>> ReadChunks(Stream file, long length)
    {
        var buffer = new byte[Math.Min(ChunkBytes, length)];
        while (length > 0 && file.Read(buffer, 0, (int)Math.Min(buffer.Length, length)) is > 0 and var count)
        {
            length -= count;
            yield return buffer.AsMemory(0, count);
        }
    }
}
