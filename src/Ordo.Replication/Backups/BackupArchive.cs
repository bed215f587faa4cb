using System.Buffers.Binary;
using System.Formats.Tar;
using System.Text;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Reads and writes a backup as a tar archive: first the manifest, and then the files in its order.</summary>
public static class BackupArchive
{
    private const string ManifestName = "ordo" + BackupManifest.Extension;
    private const int BlockBytes = 512;

    /// <summary>Lazily encodes a saved snapshot. Each chunk is valid until the next one is read.</summary>
    /// <param name="omittedFiles">The names of the files that the receiver already has.</param>
    /// <exception cref="CorruptSnapshotException">A file is damaged.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Encode(
        BackupManifest manifest,
        SnapshotStore snapshots,
        HashSet<string> omittedFiles
    )
    {
        var manifestBytes = manifest.Encode();
        var manifestChunks = manifestBytes.Chunk(Backup.ChunkBytes).Select(chunk => new ReadOnlyMemory<byte>(chunk));
        var files = manifest
            .Snapshot.Files.Where(file => !omittedFiles.Contains(BackupManifest.GetFileName(file)))
            .SelectMany(file => EncodeEntry(GetEntryName(file), file.SizeBytes, snapshots.Read(file)));
        var endMarker = new byte[2 * BlockBytes];
        return EncodeEntry(ManifestName, manifestBytes.Length, manifestChunks).Concat(files).Append(endMarker);

        IEnumerable<ReadOnlyMemory<byte>> EncodeEntry(string name, long size, IEnumerable<ReadOnlyMemory<byte>> content)
        {
            var padding = new byte[(BlockBytes - (size % BlockBytes)) % BlockBytes];
            return content.Prepend(EncodeHeader(name, size, manifest.Time)).Append(padding);
        }
    }

    /// <summary>Reads the manifest. The stream may be a pipe, and must stay open while the files are read.</summary>
    /// <param name="readManifest">Decodes the manifest. By default, only the current format is accepted.</param>
    /// <exception cref="InvalidDataException">The stream is not a backup in an accepted format.</exception>
    public static Backup Open(Stream input, Func<Stream, BackupManifest>? readManifest = null)
    {
        readManifest ??= BackupManifest.Read;
        var reader = new TarReader(input, leaveOpen: true);
        var manifest = TryOpenNext(reader, ManifestName)
            ?? throw new InvalidDataException(
                "The file is not an Ordo backup, or its start is damaged. If it is compressed, decompress it."
            );
        return new Backup(readManifest(manifest), file =>
            TryOpenNext(reader, GetEntryName(file)) ?? throw new InvalidDataException(Backup.CorruptMessage)
        );
    }

    private static string GetEntryName(SnapshotFile file) =>
        $"{BackupManifest.FilesDirectory}/{BackupManifest.GetFileName(file)}";

    private static Stream? TryOpenNext(TarReader reader, string expectedName)
    {
        try
        {
            return reader.GetNextEntry() is { } entry && entry.Name == expectedName ? entry.DataStream : null;
        }
        catch (Exception malformed)
            when (malformed
                    is InvalidDataException
                        or EndOfStreamException
                        or FormatException
                        or OverflowException
                        or ArgumentException
                        or InvalidOperationException
                        or NotSupportedException
            )
        {
            return null;
        }
    }

    /// <summary>
    /// Encodes a POSIX ustar header. <see cref="TarWriter"/> cannot write an entry from a sequence of chunks.
    /// </summary>
    private static byte[] EncodeHeader(string name, long size, DateTimeOffset time)
    {
        const int ModeOffset = 100;
        const int SizeOffset = 124;
        const int TimeOffset = 136;
        const int ChecksumOffset = 148;
        const int TypeOffset = 156;
        const int MagicOffset = 257;
        const long MaxOctalSize = (1L << 33) - 1;

        var header = new byte[BlockBytes];
        Write(0, name);
        Write(ModeOffset, "0000600\0" + "0000000\0" + "0000000\0"); // The mode, the user and the group.
        if (size <= MaxOctalSize)
        {
            Write(SizeOffset, ToOctal(size, 11));
        }
        else
        {
            header[SizeOffset] = 0x80; // This GNU extension marks a binary number.
            BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(TimeOffset - sizeof(long)), size);
        }

        Write(TimeOffset, ToOctal(time.ToUnixTimeSeconds(), 11));
        Write(TypeOffset, "0"); // A regular file.
        Write(MagicOffset, "ustar\0" + "00");
        Write(ChecksumOffset, new string(' ', 8)); // The checksum counts its own field as spaces.
        Write(ChecksumOffset, ToOctal(header.Sum(value => value), 6) + '\0');
        return header;

        void Write(int offset, string text) => Encoding.ASCII.GetBytes(text, header.AsSpan(offset));

        static string ToOctal(long value, int digits) => Convert.ToString(value, toBase: 8).PadLeft(digits, '0');
    }
}
