using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests how values appear in JSON, and that requests accept what responses contain.</summary>
public sealed class JsonValueTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Theory]
    [InlineData("safe", "", "9007199254740991", "\"9007199254740992\"")]
    [InlineData("numbers", "?int64=number", "9007199254740991", "9007199254740992")]
    [InlineData("strings", "?int64=string", "\"9007199254740991\"", "\"9007199254740992\"")]
    public async Task Integer_that_a_double_cannot_identify_is_a_string_by_default(
        string name,
        string query,
        string first,
        string last
    )
    {
        var path = $"/v1/sequences/{name}";
        AssertCreated(await _api.PutAsync(path, $$"""{"start":{{first}},"format":"N{id}"}"""));

        const string Request = """{"date":"2026-01-01","count":2}""";
        var next = AssertOk(await _api.SendAsync("POST", $"{path}/next{query}", Request));
        var entries = AssertOk(await _api.GetAsync($"{path}/register{query}"))["entries"]!.AsArray();

        Assert.Equal((first, last), (next["first"]!.ToJsonString(), next["last"]!.ToJsonString()));
        Assert.Equal([first, last], entries.Select(entry => entry!["id"]!.ToJsonString()));
    }

    [Fact]
    public async Task Large_integer_of_a_response_is_accepted_again()
    {
        const string Body = """{"start":9007199254740993}""";
        var start = AssertCreated(await _api.PutAsync("/v1/sequences/again", Body))["start"]!.ToJsonString();

        Assert.Equal("\"9007199254740993\"", start);
        AssertOk(await _api.PutAsync("/v1/sequences/again", $$"""{"start":{{start}}}"""));
    }

    [Fact]
    public async Task Only_64_bit_integers_become_strings_on_request()
    {
        const string Id = "9007199254740993"; // A double cannot represent this number.
        AssertCreated(await _api.PutAsync("/v1/sequences/big", $$"""{"start":"{{Id}}","format":"N{id}"}"""));
        await _api.PutAsync("/v1/topics/big", "");

        var next = AssertOk(await _api.PostAsync("/v1/sequences/big/next?date=2026-01-01&int64=string"));
        var register = AssertOk(await _api.GetAsync("/v1/sequences/big/register?int64=string"));
        var problem = (await _api.GetAsync("/v1/topics/big/messages?offset=9&int64=string")).BodyJson;

        Assert.Equal((Id, Id), ((string?)next["first"], (string?)register["entries"]![0]!["id"]));
        Assert.Equal((410, "1"), ((int)problem["status"]!, (string?)problem["nextOffset"]));
    }

    [Theory]
    [InlineData("500ms", "0.5s")]
    [InlineData("0.0001s", "0.001s")]
    [InlineData("1.5m", "90s")]
    [InlineData("2h", "7200s")]
    [InlineData("7d", "604800s")]
    public async Task Duration_is_returned_in_seconds_and_accepted_again(string sent, string returned)
    {
        var retention = AssertCreated(await _api.PutAsync($"/v1/topics/{sent}?maxAge={sent}", ""))["retention"]!;
        Assert.Equal(returned, (string?)retention["maxAge"]);
        AssertOk(await _api.PutAsync($"/v1/topics/{sent}", $$"""{"retention":{{retention}}}"""));
    }

    [Theory]
    [InlineData("30")]
    [InlineData("\"30\"")]
    [InlineData("\"\"")]
    [InlineData("\"-1s\"")]
    [InlineData("\"1m30s\"")]
    [InlineData("\"999999999999999d\"")]
    public async Task Invalid_duration_is_rejected(string json)
    {
        var response = await _api.SendAsync("POST", "/v1/leases", $$"""{"ttl":{{json}}}""");
        AssertError(400, "invalid", response);
        Assert.Contains("a duration such as", response.BodyText, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Returned_node_can_be_created_again()
    {
        await _api.PutAsync("/v1/nodes/copied", """{"dataBase64":"/wA=","mode":"ttl","ttl":"1h"}""");
        var node = await ReadContentAsync();
        AssertNoContent(await _api.DeleteAsync("/v1/nodes/copied"));

        AssertError(400, "invalid", await _api.PutAsync("/v1/nodes/other", node));
        AssertCreated(await _api.PutAsync("/v1/nodes/copied", node));
        Assert.Equal(node, await ReadContentAsync());

        async Task<string> ReadContentAsync()
        {
            var json = AssertOk(await _api.GetAsync("/v1/nodes/copied")).AsObject();
            json.Remove("metadata");
            json.Remove("position");
            return json.ToJsonString();
        }
    }

    [Fact]
    public async Task Returned_defaults_of_a_register_confirm_it()
    {
        const string Format = """{"format":"N{id}"}""";
        var register = AssertCreated(await _api.PutAsync("/v1/sequences/same", Format))["register"]!;
        var query = $"period={register["period"]}&yearStart={register["yearStart"]}";
        AssertOk(await _api.PutAsync($"/v1/sequences/same?{query}", Format));
    }

    [Fact]
    public async Task Returned_time_selects_its_message()
    {
        await _api.PublishBatchAsync("/v1/topics/timed", "one");
        var page = await _api.GetAsync("/v1/topics/timed/messages");
        var time = page.BodyJson["messages"]![0]!["publishedAt"];
        Assert.Equal(page.BodyText, (await _api.GetAsync($"/v1/topics/timed/messages?since={time}")).BodyText);
    }
}
