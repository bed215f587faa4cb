namespace Ordo.Client.Tests;

public sealed class ErrorTableTests
{
    [Fact]
    public void Every_error_code_has_its_own_wire_code() => Assert.All(Enum.GetValues<OrdoErrorCode>(), code =>
        {
            Assert.True(ErrorTable.TryParse(ErrorTable.Get(code).WireCode, out var parsed));
            Assert.Equal(code, parsed);
        });

    [Fact]
    public void Every_error_code_is_documented_with_its_statuses()
    {
        var lines = File.ReadAllLines(Path.Combine(Repository.Root, "docs", "reference", "errors.md"));
        Assert.All(Enum.GetValues<OrdoErrorCode>(), code =>
        {
            var error = ErrorTable.Get(code);
            var firstCell = $"| `{error.WireCode}` |";
            var row = Assert.Single(lines, line => line.StartsWith(firstCell, StringComparison.Ordinal));
            var expected = $"{firstCell} {error.HttpStatus} | `{error.GrpcStatus}` | `{code}` |";
            Assert.StartsWith(expected, row, StringComparison.Ordinal);
        });
    }
}
