namespace Ordo.Storage.Tests;

public sealed class FileFlushTests
{
    [Fact]
    public void Failed_flush_is_reported()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test relies on Linux rejecting a flush of /dev/null.");
        using var stream = new FileStream("/dev/null", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);

        var failure = Assert.Throws<IOException>(stream.FlushToDisk);

        Assert.Contains(stream.Name, failure.Message, StringComparison.Ordinal);
    }

    /// <summary>Backups are written this way.</summary>
    [Fact]
    public void New_file_can_be_flushed_and_renamed_while_it_is_open()
    {
        using var folder = new TemporaryFolder();
        using var stream = OwnerOnlyFiles.CreateFile(folder["partial"]);
        stream.Write("abc"u8);

        stream.FlushToDisk();
        File.Move(folder["partial"], folder["complete"]);

        using var renamed = new PosixDisk(folder.Path).OpenFile("complete", FileAccess.Read);
        Assert.Equal(3, renamed.Length);
    }
}
