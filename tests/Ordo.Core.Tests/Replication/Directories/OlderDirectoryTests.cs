using System.Formats.Tar;
using System.IO.Compression;
using System.Reflection;
using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication.Tests.Directories;

/// <summary>Uses the data directories of three members that an earlier version wrote in format 1.</summary>
public sealed class OlderDirectoryTests
{
    [Fact]
    public void Every_file_of_an_earlier_format_is_rejected_and_left_unchanged()
    {
        var disk = Load()[new MemberId(1)];
        var files = disk.List().Order().ToList();
        var identity = new LogIdentity(Guid.NewGuid(), new MemberId(1));

        var error = Assert.Throws<FormatOlderException>(() => SmallFile.TryLoad(disk, "member"));
        Assert.Throws<FormatOlderException>(() => MemberStorage.Open(disk, identity, new WalOptions(), 1));

        Assert.Contains("an earlier version of Ordo wrote", error.Message, StringComparison.Ordinal);
        Assert.Equal(files, disk.List().Order());
    }

    private static Dictionary<MemberId, MemoryDisk> Load()
    {
        var disks = Enumerable.Range(1, 3).ToDictionary(id => new MemberId(id), _ => new MemoryDisk());
        using var packed = Assembly.GetExecutingAssembly().GetManifestResourceStream("first-release.tar.br")!;
        using var archive = new TarReader(new BrotliStream(packed, CompressionMode.Decompress));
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
                    .Plant(name, content.ToArray());
            }
        }

        return disks;
    }
}
