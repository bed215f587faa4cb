using System.IO.Hashing;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.EndToEnd.Tests.BackupFormat4;

/// <summary>The conversion must not give valid checksums and hashes to a damaged backup.</summary>
public sealed class DamagedOldBackupTests : IDisposable
{
    /// <summary>The size of the magic string, the cluster ID and the member.</summary>
    private const int ManifestHeaderBytes = 25;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Truncated_archive_is_rejected()
    {
        await OldCluster.ExtractAsync("raft", _folder.Path, "file.backup");
        var path = Path.Combine(_folder.Path, "file.backup");
        var bytes = await File.ReadAllBytesAsync(path, TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(path, bytes[..(bytes.Length / 2)], TestContext.Current.CancellationToken);

        await AssertRejectedAsync(path, "truncated or corrupt");
    }

    [Theory]
    [InlineData(7, '3', "has format version 3")]
    [InlineData(ManifestHeaderBytes - 1, 9, "truncated or corrupt")]
    public async Task Changed_manifest_is_rejected(int offset, int value, string error)
    {
        var manifest = await ExtractManifestAsync("raft");
        var bytes = await File.ReadAllBytesAsync(manifest, TestContext.Current.CancellationToken);
        bytes[offset] = (byte)value;
        await File.WriteAllBytesAsync(manifest, bytes, TestContext.Current.CancellationToken);

        await AssertRejectedAsync(manifest, error);
    }

    [Fact]
    public async Task State_that_does_not_match_its_hash_is_rejected()
    {
        var manifest = await ExtractManifestAsync("raft");
        ChangeState(manifest, state => state[state.IndexOf("green"u8)] = (byte)'G');

        await AssertRejectedAsync(manifest, "truncated or corrupt");
    }

    [Fact]
    public async Task State_of_another_format_is_rejected()
    {
        var manifest = await ExtractManifestAsync("raft");
        ChangeState(manifest, state => state[0] = 21);

        await AssertRejectedAsync(manifest, "with state format 21");
    }

    [Fact]
    public async Task History_that_does_not_match_its_hash_is_rejected()
    {
        // Both clusters received the same requests, so their items differ only in times and log positions.
        var other = ReadSnapshot(await ExtractManifestAsync("etcd"));
        Array.ForEach(Directory.GetFiles(Path.Combine(_folder.Path, "backups"), "*.manifest"), File.Delete);
        var manifest = await ExtractManifestAsync("raft");
        WriteFiles(manifest, [ReadSnapshot(manifest).StateFile, .. other.HistoryFiles]);

        await AssertRejectedAsync(manifest, "does not match its hash");
    }

    private static SnapshotManifest ReadSnapshot(string manifest)
    {
        var reader = new ByteReader(File.ReadAllBytes(manifest).AsSpan(ManifestHeaderBytes));
        return SnapshotManifest.Read(ref reader);
    }

    private static void WriteFiles(string manifest, IReadOnlyList<SnapshotFile> files)
    {
        var writer = new ByteWriter();
        writer.WriteBytes(File.ReadAllBytes(manifest).AsSpan(0, ManifestHeaderBytes));
        (ReadSnapshot(manifest) with { Files = files }).Write(writer);
        writer.WriteUInt32(Crc32C.Compute(writer.WrittenSpan));
        File.WriteAllBytes(manifest, writer.WrittenSpan);
    }

    /// <summary>Changes the working state, and gives its file a valid checksum.</summary>
    private void ChangeState(string manifest, Action<byte[]> change)
    {
        var snapshot = ReadSnapshot(manifest);
        var state = File.ReadAllBytes(GetPath(snapshot.StateFile));
        change(state);
        var file = snapshot.StateFile with { Checksum = XxHash128.HashToUInt128(state) };
        File.WriteAllBytes(GetPath(file), state);
        WriteFiles(manifest, [file, .. snapshot.HistoryFiles]);
    }

    private string GetPath(SnapshotFile file) =>
        Path.Combine(_folder.Path, "backups", BackupManifest.FilesDirectory, BackupManifest.GetFileName(file));

    private async Task<string> ExtractManifestAsync(string backend)
    {
        await OldCluster.ExtractAsync(backend, _folder.Path, "backups");
        return Directory.GetFiles(Path.Combine(_folder.Path, "backups"), "00000002-*.manifest").Single();
    }

    private async Task AssertRejectedAsync(string backup, string error)
    {
        var result = await OldCluster.RunAsync(_folder.Path, $"$ORDO restore '{backup}' --data restored --yes");

        result.AssertFailedWithOneErrorLine(1, "Nothing was restored", error);
        Assert.False(Path.Exists(Path.Combine(_folder.Path, "restored")));
    }
}
