using Ordo.Transfer.Core.Names;

namespace Ordo.Transfer.Tests.Names;

public sealed class PathValidatorTests
{
    [Theory]
    [InlineData("a", new[] { "a" })]
    [InlineData("a/b/c.txt", new[] { "a", "b", "c.txt" })]
    [InlineData("a\\b", new[] { "a", "b" })]
    public void Splits_a_path_into_components(string text, string[] components)
    {
        Assert.True(PathValidator.TryValidateAndSplit(text, out var actual, out var error), error);
        Assert.Equal(components, actual);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/a")]
    [InlineData("a/")]
    [InlineData("a//b")]
    [InlineData("a/../b")]
    [InlineData("../a")]
    [InlineData("a\\..\\..\\b")]
    [InlineData("./a")]
    [InlineData("C:/a")]
    [InlineData("a/b\0")]
    [InlineData("a/.x.1.ordo-part/b")]
    public void Rejects_a_path_with_an_invalid_component(string text)
    {
        Assert.False(PathValidator.TryValidateAndSplit(text, out _, out var error));
        Assert.NotEmpty(error);
    }

    [Fact]
    public void Rejects_a_path_that_is_too_deep_or_too_long()
    {
        Assert.True(
            PathValidator.TryValidateAndSplit(
                string.Join('/', Enumerable.Repeat("a", PathValidator.MaxDepth)),
                out _,
                out _
            )
        );
        Assert.False(
            PathValidator.TryValidateAndSplit(
                string.Join('/', Enumerable.Repeat("a", PathValidator.MaxDepth + 1)),
                out _,
                out _
            )
        );
        Assert.False(
            PathValidator.TryValidateAndSplit(
                string.Join('/', Enumerable.Repeat(new string('a', 200), 6)),
                out _,
                out _
            )
        );
    }
}
