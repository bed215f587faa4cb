using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication.Tests.Directories;

/// <summary>Uses the data directories of three members that an earlier version wrote in format 1.</summary>
public sealed class LegacyDataDirectoryTests
{
    [Fact]
    public void Files_in_an_older_format_are_rejected_and_left_unchanged()
    {
        var disk = LoadLegacyDisks()[new MemberId(1)];
        var files = disk.ListFiles().Order().ToList();
        var identity = new StorageIdentity(Guid.NewGuid(), new MemberId(1));

        var error = Assert.Throws<FormatTooOldException>(() => AtomicFile.TryLoad(disk, "member"));
        Assert.Throws<FormatTooOldException>(() => MemberStorage.Open(disk, identity, new WalOptions(), 1));

        Assert.Contains("an earlier version of Ordo wrote", error.Message, StringComparison.Ordinal);
        Assert.Equal(files, disk.ListFiles().Order());
    }

    private static Dictionary<MemberId, MemoryDisk> LoadLegacyDisks()
    {
        var disks = Enumerable.Range(1, 3).ToDictionary(id => new MemberId(id), _ => new MemoryDisk());
        using var compressed = Assembly.GetExecutingAssembly().GetManifestResourceStream("first-release.tar.br")!;
        using var archive = new TarReader(new BrotliStream(compressed, CompressionMode.Decompress));
        while (archive.GetNextEntry(copyData: true) is { } entry)
        {
            if (entry.DataStream is { } data && entry.Name.Split('/') is [var member, var name])
            {
                var content = new MemoryStream();
                data.CopyTo(content);
                disks[
                    new MemberId(
                        int.Parse(member["member-".Length..], System.Globalization.CultureInfo.InvariantCulture)
                    )
                ]
                    .SetFileContent(name, content.ToArray());
            }
        }

        return disks;
    }
}
