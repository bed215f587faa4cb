using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication.Tests;

/// <summary>
/// Data of an earlier version is rejected with a clear message, and is not mistaken for corrupt data.
/// </summary>
public sealed class OlderFormatTests
{
    private static readonly MemberId Self = new(1);
    private static readonly MemberEnvironment Environment = new(
        Guid.NewGuid,
        () => 1,
        () => DateTimeOffset.UnixEpoch,
        SimpleHistoryStore.Open
    );

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Data_directory_is_rejected_and_left_unchanged(uint version)
    {
        var disk = new MemoryDisk();
        var identity = DirectoryIdentity.CreateForNewCluster(Guid.NewGuid(), [Self], Guid.NewGuid).Single();
        var storageIdentity = new StorageIdentity(identity.Configuration!.ClusterId, Self);
        MemberDirectory.SaveIdentity(disk, identity with { HasEverStarted = true });
        MemberStorage
            .Open(
                disk,
                storageIdentity,
                new WalOptions { SegmentBytes = 128 * 1024, MaxPayloadBytes = 1024 },
                SimpleHistoryStore.Open,
                random: 1
            )
            .Dispose();
        foreach (var name in disk.ListFiles().ToList())
        {
            disk.SetFileContent(name, WithFormatVersion(disk.ReadAllBytes(name), version));
        }

        var before = ReadFiles(disk);
        var error = Assert.Throws<FormatTooOldException>(() => MemberDirectory.Open(disk, "data", Self, Environment));
        Assert.Throws<FormatTooOldException>(() =>
            MemberStorage.Open(disk, storageIdentity, new WalOptions(), SimpleHistoryStore.Open, random: 1)
        );

        Assert.Contains($"format {version}", error.Message, StringComparison.Ordinal);
        Assert.Equal(before, ReadFiles(disk));
    }

    [Fact]
    public void Backup_is_rejected_with_both_versions()
    {
        var backup = new BackupManifest(
            Guid.NewGuid(),
            Member: 1,
            DateTimeOffset.UnixEpoch,
            new SnapshotManifest(1, 1, [])
        ).Encode();
        "ORDOBAK1"u8.CopyTo(backup);

        Assert.Equal(
            "The backup has format version 1, but this version of Ordo uses format version 5. Use the version of "
                + "Ordo that wrote the backup.",
            Assert.Throws<InvalidDataException>(() => BackupManifest.Read(new MemoryStream(backup))).Message
        );
    }

    private static byte[] WithFormatVersion(byte[] file, uint version)
    {
        if (file.AsSpan().StartsWith("ORDO"u8))
        {
            BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(8), version);
            BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(12), Crc32C.Compute(file.AsSpan(0, 12)));
        }

        return file;
    }

    private static List<string> ReadFiles(MemoryDisk disk) =>
        [.. disk.ListFiles().Order().Select(name => $"{name} {Convert.ToHexString(disk.ReadAllBytes(name))}")];
}
