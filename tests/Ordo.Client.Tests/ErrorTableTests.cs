namespace Ordo.Client.Tests;

public sealed class ErrorTableTests
{
    [Fact]
    public void Every_error_code_has_its_own_wire_code() => Assert.All(Enum.GetValues<OrdoErrorCode>(), code =>
        {
            Assert.True(ErrorTable.TryParse(ErrorTable.Get(code).WireCode, out var parsed));
            Assert.Equal(code, parsed);
        });
}
