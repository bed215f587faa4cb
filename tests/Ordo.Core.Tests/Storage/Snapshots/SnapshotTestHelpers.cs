using System.IO.Hashing;

namespace Ordo.Storage.Tests;

/// <summary>Helpers that save, receive and read small snapshots.</summary>
internal static class SnapshotTestHelpers
{
    public const int ChunkBytes = 1000;

    public static readonly byte[] OldState = WalTestHelpers.CreatePayload(1, 700);
    public static readonly byte[] NewState = WalTestHelpers.CreatePayload(2, (3 * ChunkBytes) + 500);

    /// <summary>Opens the store as a member does at startup.</summary>
    public static SnapshotStore OpenStore(MemoryDisk disk)
    {
        var store = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity, ChunkBytes);
        store.Recover();
        return store;
    }

    public static SnapshotManifest Save(SnapshotStore store, long index, byte[] state) =>
        store.Save(index, term: 3, writer =>
        {
            foreach (var part in state.Chunk(ChunkBytes))
            {
                writer.Write(part);
            }
        });

    public static byte[] ReadState(SnapshotStore store) =>
        [.. store.Read(store.Latest!.StateFile).SelectMany(bytes => bytes.ToArray())];

    /// <summary>Describes a snapshot whose first file is the state.</summary>
    public static SnapshotManifest CreateManifest(long index, params byte[][] contents)
    {
        var tables = contents.Skip(1).Select((content, i) => DescribeFile(content) with { Name = $"table{i}" });
        return new SnapshotManifest(index, 3, [DescribeFile(contents[0]), .. tables]);
    }

    /// <summary>Receives the rest of a snapshot, and returns how many bytes the store has requested.</summary>
    public static int Receive(SnapshotStore store, long index, params byte[][] contents)
    {
        var requestedBytes = 0;
        store.BeginReceive(CreateManifest(index, contents));
        while (store.FindMissingChunk(CancellationToken.None) is { } chunk)
        {
            var content = contents.First(content => DescribeFile(content).Checksum == chunk.File.Checksum);
            store.WriteChunk(chunk, content.AsSpan((int)chunk.Offset, chunk.Length));
            requestedBytes += chunk.Length;
        }

        store.CompleteReceive();
        return requestedBytes;
    }

    /// <summary>Asserts that the disk holds one snapshot with these files, and nothing else.</summary>
    public static void AssertHoldsOnly(MemoryDisk disk, params byte[][] contents)
    {
        Assert.Equal(contents.Length + 1, disk.ListFiles().Count);
        var manifest = SnapshotStore.Open(disk, WalTestHelpers.SampleStorageIdentity).Latest!;
        Assert.Equal(contents, manifest.Files.Select(file => disk.ReadAllBytes(file.Path)));
    }

    private static SnapshotFile DescribeFile(byte[] content) =>
        new(SnapshotFile.StateName, content.Length, XxHash128.HashToUInt128(content));
}
