using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests;

public sealed class ClientLimitsTests
{
    [Fact]
    public async Task Invalid_cursor_and_short_token_name_their_parameter()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var harness = await ClientHarness.StartAsync();
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>("before", () =>
            harness.Client.GetTopic("news").TrimAsync(default, cancellation)
        );
        await Assert.ThrowsAsync<ArgumentException>("token", () => harness.Client.Admin.CreateUserAsync(
                "boss",
                new()
                {
                    Permissions = new() { Admin = [""] },
                    Token = "x",
                },
                cancellation
            ));
    }
}
