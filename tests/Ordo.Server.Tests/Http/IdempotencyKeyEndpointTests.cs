using System.Net;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>
/// These tests use a real port, because the key is read from the raw request target, which the in-memory test server
/// does not provide.
/// </summary>
public sealed class IdempotencyKeyEndpointTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Theory]
    [InlineData("order-17", "order-17")]
    [InlineData("a/b", "a/b")]
    [InlineData("a/b", "a%2Fb")]
    [InlineData("a%2Fb", "a%252Fb")]
    [InlineData("q?x=1#y", "q%3Fx=1%23y")]
    [InlineData("!~", "%21%7E")]
    public async Task Looks_up_the_stored_result_by_percent_encoded_key(string key, string encodedKey)
    {
        var issued = await _api.PostAsync("/v1/sequences/keys/next?count=2", ("Idempotency-Key", key));
        var found = await _api.GetAsync($"/v1/sequences/keys/keys/{encodedKey}");
        Assert.Equal(HttpStatusCode.OK, found.Status);
        foreach (var field in new[] { "name", "first", "last", "keyRetentionEndsAt" })
        {
            Assert.Equal(issued.BodyJson[field]!.ToJsonString(), found.BodyJson[field]!.ToJsonString());
        }
    }

    [Fact]
    public async Task Returns_404_for_an_unknown_key_or_sequence()
    {
        await _api.PostAsync("/v1/sequences/keys/next");
        var response = await _api.GetAsync("/v1/sequences/keys/keys/nobody?readLevel=local");
        Assert.Equal((HttpStatusCode.NotFound, "not-found"), (response.Status, response.ErrorCode));
        var missingSequence = await _api.GetAsync("/v1/sequences/nos/keys/k");
        Assert.Equal(
            (HttpStatusCode.NotFound, "sequence-not-found", "There is no sequence 'nos'."),
            (missingSequence.Status, missingSequence.ErrorCode, (string?)missingSequence.BodyJson["detail"])
        );
    }

    [Theory]
    [InlineData("a%20b")]
    [InlineData("%C3%A4")]
    [InlineData("")]
    public async Task Rejects_an_invalid_key(string encodedKey)
    {
        Assert.Equal(HttpStatusCode.BadRequest, (await _api.GetAsync($"/v1/sequences/keys/keys/{encodedKey}")).Status);
    }
}
