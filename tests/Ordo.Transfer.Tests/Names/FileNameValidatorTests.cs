using Ordo.Transfer.Core.Names;

namespace Ordo.Transfer.Tests.Names;

public sealed class FileNameValidatorTests
{
    [Theory]
    [InlineData("a.txt", "a.txt")]
    [InlineData("dir/a.txt", "a.txt")]
    [InlineData("../../a.txt", "a.txt")]
    [InlineData("..\\..\\a.txt", "a.txt")]
    [InlineData("a | b", "a | b")]
    [InlineData("-rf", "-rf")]
    [InlineData("Grüße 😀", "Grüße 😀")]
    public void Uses_the_last_path_component_as_the_name(string text, string expectedName)
    {
        Assert.True(FileNameValidator.TryExtractValidFileName(text, out var fileName, out var error), error);
        Assert.Equal(expectedName, fileName);
    }

    [Theory]
    [InlineData("")]
    [InlineData(".")]
    [InlineData("..")]
    [InlineData("dir/")]
    [InlineData("dir/..")]
    [InlineData("dir\\..")]
    [InlineData("/etc/passwd")]
    [InlineData("\\\\server\\share")]
    [InlineData("C:\\a.txt")]
    [InlineData("c:/a.txt")]
    [InlineData("a\0b")]
    [InlineData("a\nb")]
    [InlineData("a\u001b[2Jb")]
    [InlineData("a\u0085b")]
    [InlineData(".a.0123.ordo-part")]
    [InlineData("a.ORDO-PART")]
    public void Rejects_unsafe_and_reserved_names(string text)
    {
        Assert.False(FileNameValidator.TryExtractValidFileName(text, out _, out var error));
        Assert.NotEmpty(error);
    }

    [Theory]
    [InlineData(".bashrc")]
    [InlineData("...")]
    [InlineData(".ssh/authorized_keys2")]
    [InlineData("a/.config/b")]
    public void Accepts_hidden_names_only_when_allowed(string path)
    {
        Assert.False(PathValidator.TryValidateAndSplit(path, out _, out var error));
        Assert.Contains("begins with a dot", error, StringComparison.Ordinal);
        Assert.True(PathValidator.TryValidateAndSplit(path, out _, out error, allowHidden: true), error);
    }

    [Fact]
    public void Rejects_an_unpaired_surrogate() =>
        Assert.False(FileNameValidator.TryExtractValidFileName($"a{(char)0xD800}", out _, out _));

    [Fact]
    public void Limits_the_name_length_in_utf8_bytes()
    {
        Assert.Null(FileNameValidator.Validate(new string('x', FileNameValidator.MaxNameBytes)));
        Assert.NotNull(FileNameValidator.Validate(new string('x', FileNameValidator.MaxNameBytes + 1)));
        Assert.Null(FileNameValidator.Validate(new string('ж', FileNameValidator.MaxNameBytes / 2)));
        Assert.NotNull(FileNameValidator.Validate(new string('ж', (FileNameValidator.MaxNameBytes / 2) + 1)));
    }
}
