using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Cli.Backups.Format4;

/// <summary>Reads the manifest of backup format 4, which lacks the time of the backup.</summary>
internal static class Format4Manifest
{
    public const int FormatVersion = 4;

    private const int ClusterIdBytes = 16;

    private static ReadOnlySpan<byte> Magic => "ORDOBAK4"u8;

    /// <summary>Reads a manifest of format 4 or of the current format.</summary>
    /// <remarks>For format 4, the time is not valid. <see cref="ConvertedBackup"/> takes it from the state.</remarks>
    /// <exception cref="InvalidDataException">The manifest is damaged, or has another format version.</exception>
    public static BackupManifest ReadThisOrCurrentFormat(Stream input)
    {
        Backup.RequireIntact(input.Length <= BackupManifest.MaxBytes);
        using var bytes = new MemoryStream();
        input.CopyTo(bytes);
        bytes.Position = 0;
        return bytes.GetBuffer().StartsWith(Magic) ? Decode(bytes.ToArray()) : BackupManifest.Read(bytes);
    }

    private static BackupManifest Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes.AsSpan(Magic.Length));
        var clusterId = reader.ReadBytes(ClusterIdBytes);
        var member = reader.ReadBoundedVarInt32(int.MaxValue);
        var snapshot = SnapshotManifest.Read(ref reader);
        var checksum = Crc32C.Compute(bytes.AsSpan(..^sizeof(uint)));
        Backup.RequireIntact(reader.ReadUInt32() == checksum && reader.IsFullyConsumed);
        return new BackupManifest(new Guid(clusterId, bigEndian: true), member, Time: default, snapshot)
        {
            FormatVersion = FormatVersion,
        };
    }
}
