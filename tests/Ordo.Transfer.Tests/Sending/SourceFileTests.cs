using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Tests.Sending;

public sealed class SourceFileTests
{
    [Fact]
    public void Rejects_a_file_of_unknown_size()
    {
        const string UnknownSizePath = "/proc/cpuinfo";
        Assert.SkipUnless(File.Exists(UnknownSizePath), "needs /proc");
        Assert.Equal(
            $"Cannot determine the size of '{UnknownSizePath}'. It has content but reports a size of 0, as "
                + "files in /proc do. Copy the file, and send the copy.",
            Assert.Throws<SourceFileException>(() => SourceFile.Open(UnknownSizePath)).Message
        );
    }

    [Fact]
    public void Opens_an_empty_file_and_detects_a_later_change()
    {
        using var directory = new TemporaryFolder();
        File.WriteAllText(directory["empty"], "");
        using var file = SourceFile.Open(directory["empty"]);
        Assert.Equal(0, file.Length);
        Assert.True(file.IsUnchanged);
        File.WriteAllText(directory["empty"], "no more");
        Assert.False(file.IsUnchanged);
    }
}
