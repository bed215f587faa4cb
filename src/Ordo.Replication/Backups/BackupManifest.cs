using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Describes a backup, which is one snapshot of one member.</summary>
/// <param name="Time">
/// When the backup began, by the member's wall clock. The cluster time in the snapshot can be much earlier, because it
/// advances only when a command is applied.
/// </param>
public sealed record BackupManifest(Guid ClusterId, int Member, DateTimeOffset Time, SnapshotManifest Snapshot)
{
    public const string Extension = ".manifest";

    /// <summary>The directory beside the manifest that holds the files of the snapshot.</summary>
    public const string FilesDirectory = "files";

    public const int MaxBytes = 1024 * 1024;

    private const int ClusterIdBytes = 16;

    /// <summary>The format in which the backup is stored. This class reads and writes only the current one.</summary>
    public int FormatVersion { get; init; } = Magic[^1] - '0';

    /// <summary>The first bytes of a manifest. The last one is the format version, as a digit.</summary>
    private static ReadOnlySpan<byte> Magic => "ORDOBAK5"u8;

    /// <summary>
    /// Returns the name of a file within a backup, which is the checksum of its content. Backups in the same directory
    /// can therefore share a file that has not changed.
    /// </summary>
    public static string GetFileName(SnapshotFile file) => $"{file.Checksum:x32}";

    /// <exception cref="InvalidDataException">The manifest is damaged, or has another format version.</exception>
    public static BackupManifest Read(Stream input)
    {
        Backup.RequireIntact(input.Length > Magic.Length + ClusterIdBytes && input.Length <= MaxBytes);
        var bytes = new byte[input.Length];
        Backup.RequireIntact(input.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false) == bytes.Length);
        var reader = new ByteReader(bytes);
        var magic = reader.ReadBytes(Magic.Length);
        Backup.RequireIntact(magic.StartsWith(Magic[..^1]));
        if (magic[^1] != Magic[^1])
        {
            throw new InvalidDataException(
                $"The backup has format version {(char)magic[^1]}, but this version of Ordo uses "
                    + $"format version {(char)Magic[^1]}. Use the version of Ordo that wrote the backup."
            );
        }

        var manifest = new BackupManifest(
            new Guid(reader.ReadBytes(ClusterIdBytes), bigEndian: true),
            reader.ReadBoundedVarInt32(int.MaxValue),
            DateTimeOffset.FromUnixTimeMilliseconds(reader.ReadBoundedVarInt64(CommandCodec.MaxUnixTimeMs)),
            SnapshotManifest.Read(ref reader)
        );
        var checksum = Crc32C.Compute(bytes.AsSpan(..^sizeof(uint)));
        Backup.RequireIntact(reader.ReadUInt32() == checksum && reader.IsFullyConsumed);
        return manifest;
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.WriteBytes(Magic);
        writer.WriteBytes(ClusterId.ToByteArray(bigEndian: true));
        writer.WriteVarUInt64((ulong)Member);
        writer.WriteVarUInt64((ulong)Time.ToUnixTimeMilliseconds());
        Snapshot.Write(writer);
        writer.WriteUInt32(Crc32C.Compute(writer.WrittenSpan));
        return writer.ToArray();
    }
}
