using System.Net;
using System.Text.Json.Nodes;
using Ordo.Server.Access;
using Ordo.Server.Tests.Access;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Http;

/// <summary>Tests the filters and the paging of lists and registers.</summary>
public sealed class SearchTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Theory]
    [InlineData("prefix=b", "b b- bZ bz")]
    [InlineData("prefix=b&after=b&limit=2", "b- bZ")]
    [InlineData("prefix=b&after=a", "b b- bZ bz")]
    [InlineData("prefix=b&after=bz", "")]
    [InlineData("contains=Z&limit=2", "azz bZ")]
    [InlineData("prefix=b&formatted=true", "")]
    public async Task List_selects_names(string query, string expected)
    {
        foreach (var name in "azz b b- bZ bz c".Split(' '))
        {
            await _api.PostAsync($"/v1/sequences/{name}/next");
        }

        Assert.Equal(expected, string.Join(' ', await ReadAsync($"/v1/sequences?{query}", "name")));
    }

    [Fact]
    public async Task Search_continues_past_pages_without_a_match()
    {
        await Task.WhenAll(Enumerable.Range(0, 1100).Select(i => _api.PostAsync($"/v1/sequences/n{i:0000}/next")));
        Assert.Equal(["n1090", "n1091"], await ReadAsync("/v1/sequences?contains=n109&limit=2", "name"));

        var all = Enumerable.Range(0, 1100).Select(i => $"n{i:0000}").ToList();
        Assert.Equal(all[..1000], await ReadAsync("/v1/sequences?prefix=n", "name"));
        Assert.Equal(all, await ReadAllPagesAsync("/v1/sequences?prefix=n", "name"));
        Assert.Equal(all, await ReadAllPagesAsync("/v1/sequences?contains=n&limit=500", "name"));
        Assert.Equal(
            all.Where(name => name.Contains("99", StringComparison.Ordinal)),
            await ReadAllPagesAsync("/v1/sequences?contains=99&limit=5", "name")
        );
        Assert.Equal("""{"sequences":[]}""", (await _api.GetAsync("/v1/sequences?contains=missing")).BodyText);
    }

    [Fact]
    public async Task Every_list_is_paged_in_the_same_way()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var root = await TestUsers.CreateUserAndGetAuthHeaderAsync(api, "a", "admin");
        await api.PutAsync("/v1/nodes/parent", "", root);
        foreach (var name in new[] { "a", "b", "c", "d" })
        {
            await TestUsers.CreateUserAndGetAuthHeaderAsync(api, $"user-{name}", "read", root);
            await api.HoldLockAsync(name, root);
            foreach (var collection in new[] { "sequences", "topics", "topics/a/consumers", "nodes/parent" })
            {
                await api.PutAsync($"/v1/{collection}/{name}", "", root);
            }
        }

        foreach (var list in "sequences topics topics/a/consumers locks leases users tree/children/parent".Split(' '))
        {
            var all = await GetAsync(list);
            var first = await GetAsync($"{list}?limit=2");
            var rest = await GetAsync($"{list}?limit={GetItems(all).Count - 2}&after={first["nextAfter"]}");

            Assert.Equal(GetItems(all), GetItems(first).Concat(GetItems(rest)), JsonNode.DeepEquals);
            Assert.Null(rest["nextAfter"]);
            Assert.Equal("invalid", (string?)(await GetAsync($"{list}?limit=0"))["code"]);
            Assert.Equal("invalid", (string?)(await GetAsync($"{list}?limit=1001"))["code"]);
        }

        async Task<JsonNode> GetAsync(string path) =>
            (await api.SendAsync("GET", $"/v1/{path}", headers: root)).BodyJson;
    }

    [Fact]
    public async Task List_has_exactly_the_names_that_the_user_may_read()
    {
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var root = await TestUsers.CreateUserAndGetAuthHeaderAsync(api, "root", "admin");
        var hash = Convert.ToHexString(Authenticator.HashToken("shop"));
        await api.PutAsync(
            $"/v1/users/shop?tokenSha256={hash}",
            """{"permissions":{"admin":["shop.","/"],"write":["secret/"],"read":["z","shop.a","a"]}}""",
            root
        );

        foreach (var name in new[] { "a", "b", "secret", "shop.a", "shop.b", "shopping", "z" })
        {
            await api.PostAsync($"/v1/sequences/{name}/next", root);
            await api.PostAsync($"/v1/topics/{name}/messages", root);
            await api.HoldLockAsync(name, root);
        }

        foreach (var list in new[] { "sequences", "topics", "locks" })
        {
            Assert.Equal("a shop.a shop.b z", await ListAsync(list, ""));
            Assert.Equal("shop.a shop.b", await ListAsync(list, "prefix=s"));
            Assert.Equal("shop.b", await ListAsync(list, "prefix=shop.b"));
            Assert.Equal("", await ListAsync(list, "prefix=secret"));
            Assert.Equal("shop.a", await ListAsync(list, "after=a&limit=1"));
            Assert.Equal("shop.b z", await ListAsync(list, "after=shop.a"));
            Assert.Equal(HttpStatusCode.BadRequest, await GetStatusAsync($"{list}?prefix=/"));
        }

        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusAsync("cluster/backup?prefix=shop."));

        async Task<string> ListAsync(string list, string query)
        {
            var response = await api.SendAsync("GET", $"/v1/{list}?{query}", headers: ("Authorization", "Bearer shop"));
            return string.Join(' ', response.BodyJson[list]!.AsArray().Select(item => $"{item!["name"]}"));
        }

        async Task<HttpStatusCode> GetStatusAsync(string path) =>
            (await api.SendAsync("GET", $"/v1/{path}", headers: ("Authorization", "Bearer shop"))).Status;
    }

    [Fact]
    public async Task Register_pages_in_both_directions_return_every_match_once()
    {
        // The second period ends at the largest ID, and each period is longer than one internal page.
        const long High = long.MaxValue - 600;
        await _api.PutAsync(
            "/v1/sequences/r",
            $$$"""{"format":"{yyyy}-{id}","period":"year","start":0,"periodStartIds":{"2027":{{{High}}}}}"""
        );
        await _api.PostAsync("/v1/sequences/r/next?date=2026-01-01&count=600", ("Idempotency-Key", "old"));
        await _api.PostAsync("/v1/sequences/r/next?date=2027-01-01&count=600");
        var offsets = Enumerable.Range(0, 600).ToList();
        string[] all = [.. offsets.Select(i => $"2026-{i}"), .. offsets.Select(i => $"2027-{High + i}")];
        string[] voided = [all[0], all[599], all[600], all[^1]];
        foreach (var number in voided)
        {
            await _api.SendAsync("POST", "/v1/sequences/r/void", $$"""{"number":"{{number}}","reason":"jam"}""");
        }

        Assert.Equal(all[..501], await ReadAsync("/v1/sequences/r/register?limit=501", "number"));
        const string Csv = "/v1/sequences/r/register?bom=true";
        Assert.Equal(all[999], (await _api.GetAsync($"{Csv}&limit=1000")).GetHeader("Ordo-Next-After"));
        Assert.Null((await _api.GetAsync($"{Csv}&limit=1000&after={all[999]}")).GetHeader("Ordo-Next-After"));
        Assert.Equal("invalid", (await _api.GetAsync($"{Csv}&limit=1001")).ErrorCode);
        await AssertPagesAsync("limit=1001", all);
        await AssertPagesAsync("limit=600", all);
        await AssertPagesAsync("limit=1&voided=true", voided);
        await AssertPagesAsync("limit=500&voided=false", [.. all.Except(voided)]);
        await AssertPagesAsync("limit=77&idempotencyKey=old", all[..600]);
        await AssertPagesAsync("limit=2&fromId=3&toId=7", all[3..8]);
        await AssertPagesAsync("limit=501&period=2027", all[600..]);
    }

    private async Task AssertPagesAsync(string query, string[] expected)
    {
        foreach (var descending in new[] { "false", "true" })
        {
            var numbers = await ReadAllPagesAsync(
                $"/v1/sequences/r/register?{query}&descending={descending}",
                "number"
            );
            Assert.Equal(descending == "true" ? expected.Reverse() : expected, numbers);
        }
    }

    private async Task<List<string>> ReadAsync(string path, string field) =>
        [.. GetItems((await _api.GetAsync(path)).BodyJson).Select(item => $"{item![field]}")];

    private async Task<List<string>> ReadAllPagesAsync(string path, string field)
    {
        List<string> values = [];
        var after = "";
        while (after is not null)
        {
            var page = (await _api.GetAsync($"{path}&after={after}")).BodyJson;
            values.AddRange(GetItems(page).Select(item => $"{item![field]}"));
            Assert.Distinct(values);
            after = (string?)page["nextAfter"];
        }

        return values;
    }

    private static JsonArray GetItems(JsonNode page) => page.AsObject().First().Value!.AsArray();
}
