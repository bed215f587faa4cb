using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

public sealed class IdempotencyKeyHeaderTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private static readonly string[] Routes = ["/v1/sequences/quoted/next", "/v1/topics/quoted/messages"];

    [Theory]
    [InlineData("\"a\"", "a")]
    [InlineData("\"a,b;c\"", "a,b;c")]
    [InlineData("\"a\\\"b\\\\\"", "a\"b\\")]
    public async Task Quoted_key_is_the_same_as_the_bare_key(string quoted, string bare)
    {
        foreach (var route in Routes)
        {
            await member.Api.PostAsync(route, ("Idempotency-Key", quoted));
            var retry = await member.Api.PostAsync(route, ("Idempotency-Key", bare));
            Assert.True((bool?)retry.BodyJson["replayed"]);
        }
    }

    [Theory]
    [InlineData("\"")]
    [InlineData("\"\"")]
    [InlineData("\"a")]
    [InlineData("\"a\\\"")]
    [InlineData("\"a\\n\"")]
    [InlineData("\"a\",\"b\"")]
    [InlineData("\"a\";b=1")]
    public async Task Malformed_quoting_is_rejected(string header)
    {
        foreach (var route in Routes)
        {
            Assert.Equal("invalid", (await member.Api.PostAsync(route, ("Idempotency-Key", header))).ErrorCode);
        }
    }
}
