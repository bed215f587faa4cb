using Ordo.Systems.FileSystem;
using Ordo.Systems.FileSystem.Core;

namespace Ordo.Systems.Tests.FileSystem;

public sealed class FileCommandTests
{
    [Fact]
    public void Rejects_a_command_that_is_not_UTF8()
    {
        var request = Convert.ToBase64String([.. "create caf"u8, 0xE9]);
        Assert.False(FileCommand.TryParse(Base64StringListCodec.Decode(request)![0], out _));
    }

    [Fact]
    public void Only_ASCII_whitespace_separates_words()
    {
        Assert.True(FileCommand.TryParse("append\ta  10\u00A0kg\n", out var command));
        Assert.Equal(new FileCommand("append", "a", "10\u00A0kg"), command);
    }
}
