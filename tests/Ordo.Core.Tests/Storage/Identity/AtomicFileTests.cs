namespace Ordo.Storage.Tests;

public sealed class AtomicFileTests
{
    [Fact]
    public void Loads_the_last_saved_content()
    {
        var disk = new MemoryDisk();
        Assert.Null(AtomicFile.TryLoad(disk, "boot"));
        foreach (var content in new[] { [], "one"u8.ToArray(), new byte[AtomicFile.MaxBytes] })
        {
            AtomicFile.Save(disk, "boot", content);
            Assert.Equal(content, AtomicFile.TryLoad(disk, "boot"));
        }

        Assert.Equal(["boot"], disk.ListFiles());
        Assert.Throws<ArgumentOutOfRangeException>(() =>
            AtomicFile.Save(disk, "boot", new byte[AtomicFile.MaxBytes + 1])
        );
    }

    [Fact]
    public void Crash_leaves_the_old_or_the_new_content() => SeededTestRunner.RunForEachSeed(300, 300, random =>
        {
            var disk = new MemoryDisk();
            AtomicFile.Save(disk, "boot", "old"u8);
            disk.InjectFailureUntilRestart(random.Next(8));
            var saved = TrySave(disk, "new"u8);
            disk.SimulatePowerLoss(random);
            var loaded = AtomicFile.TryLoad(disk, "boot")!;
            Assert.True(loaded.AsSpan().SequenceEqual("new"u8) || (!saved && loaded.AsSpan().SequenceEqual("old"u8)));
            Assert.True(TrySave(disk, "newer"u8));
        });

    [Fact]
    public void Full_disk_preserves_the_old_content()
    {
        var disk = new MemoryDisk();
        AtomicFile.Save(disk, "boot", "old"u8);
        disk.CapacityBytes = 40;
        Assert.Throws<DiskFullException>(() => AtomicFile.Save(disk, "boot", "new"u8));
        Assert.Equal("old"u8, AtomicFile.TryLoad(disk, "boot")!);
    }

    [Fact]
    public void Detects_any_flipped_bit_or_changed_length()
    {
        var disk = new MemoryDisk();
        AtomicFile.Save(disk, "boot", "content"u8);
        var original = disk.ReadAllBytes("boot");
        for (var bit = 0; bit < original.Length * 8; bit++)
        {
            disk.FlipBits("boot", bit / 8, (byte)(1 << (bit % 8)));
            Assert.Throws<CorruptAtomicFileException>(() => AtomicFile.TryLoad(disk, "boot"));
            disk.FlipBits("boot", bit / 8, (byte)(1 << (bit % 8)));
        }

        for (var length = 0; length < original.Length; length++)
        {
            disk.SetFileContent("boot", original.AsSpan(0, length));
            Assert.Throws<CorruptAtomicFileException>(() => AtomicFile.TryLoad(disk, "boot"));
        }

        disk.SetFileContent("boot", [.. original, 0]);
        Assert.Throws<CorruptAtomicFileException>(() => AtomicFile.TryLoad(disk, "boot"));
    }

    [Fact]
    public void Rejects_a_newer_format()
    {
        var disk = new MemoryDisk();
        var bytes = new byte[100];
        new FileFormatHeader(FileFormatHeader.AtomicFileFormat.Magic, 1000).Write(bytes);
        disk.SetFileContent("boot", bytes);
        var exception = Assert.Throws<FormatTooNewException>(() => AtomicFile.TryLoad(disk, "boot"));
        Assert.Contains("has format 1000,", exception.Message, StringComparison.Ordinal);
    }

    private static bool TrySave(MemoryDisk disk, ReadOnlySpan<byte> content)
    {
        try
        {
            AtomicFile.Save(disk, "boot", content);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
