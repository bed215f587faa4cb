using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Access;

public sealed class UserEndpointsTests : IAsyncLifetime
{
    private const string App = "/v1/users/app";

    private readonly TestCluster _cluster = new(1);
    private TestApiClient _api = null!;
    private (string, string) _admin;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _admin = await CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Create_never_changes_a_user_and_update_never_creates_one()
    {
        var user = AssertCreated(await _api.PutAsync($"{App}?read=b&read=a", "", _admin));
        var settings = $$"""{"permissions":{{user["permissions"]}},"quotaPercent":{{user["quotaPercent"]}}}""";
        AssertOk(await _api.PutAsync(App, settings, _admin));
        AssertError(409, "already-exists", await _api.PutAsync($"{App}?write=a", "", _admin));

        AssertNoContent(await _api.DeleteAsync(App, _admin));
        AssertError(404, "not-found", await _api.PatchAsync(App, settings, _admin));
        AssertError(404, "not-found", await _api.DeleteAsync(App, _admin));
        AssertError(404, "not-found", await _api.SendAsync("GET", App, headers: _admin));
    }

    [Fact]
    public async Task Two_users_cannot_have_the_same_token()
    {
        var query = $"?read=a&tokenSha256={new string('a', 64)}";
        AssertCreated(await _api.PutAsync(App + query, "", _admin));
        AssertOk(await _api.PatchAsync(App + query, "", _admin));

        AssertError(409, "already-exists", await _api.PutAsync($"/v1/users/other{query}", "", _admin));
        AssertCreated(await _api.PutAsync("/v1/users/other?read=a", "", _admin));
        AssertError(409, "already-exists", await _api.PatchAsync($"/v1/users/other{query}", "", _admin));
    }

    [Fact]
    public async Task Update_changes_only_what_is_sent()
    {
        var app = await CreateUserAndGetAuthHeaderAsync(_api, "app", "write", _admin);

        AssertOk(await _api.PatchAsync(App, """{"quotaPercent":5}""", _admin));
        AssertOk(await _api.PatchAsync(App, """{"permissions":{"read":["a"]}}""", _admin));
        AssertOk(await _api.PatchAsync(App, """{"permissions":null,"tokenSha256":null}""", _admin));

        const string Permissions = """{"read":["a"],"write":[],"admin":[],"backup":false}""";
        Assert.Equal(
            $$"""{"name":"app","hasToken":true,"permissions":{{Permissions}},"quotaPercent":5,"oldTokenCount":0,"identities":[]}""",
            AssertOk(await _api.SendAsync("GET", "/v1/current-user", headers: app))["user"]!.ToJsonString()
        );
    }

    [Theory]
    [InlineData("PATCH", """{"permissions":{}}""", "invalid")]
    [InlineData("PATCH", """{"tokenSha256":""}""", "invalid")]
    [InlineData("PATCH", """{"quotaPercent":0}""", "invalid")]
    [InlineData("PATCH", """{"permissions":{"read":[""]}}""", "rejected")]
    [InlineData("DELETE", "", "rejected")]
    public async Task The_last_admin_cannot_be_locked_out(string method, string body, string code) =>
        Assert.Equal(code, (await _api.SendAsync(method, "/v1/users/root", body, headers: _admin)).ErrorCode);

    [Fact]
    public async Task An_admin_of_a_prefix_cannot_manage_users_with_that_prefix()
    {
        var app = await CreateUserAndGetAuthHeaderAsync(_api, "app", "read", _admin);
        AssertOk(await _api.PatchAsync($"{App}?admin=app", "", _admin));
        AssertError(403, "forbidden", await _api.PatchAsync(App, """{"permissions":{"admin":[""]}}""", app));
    }

    /// <summary>An unset shell variable must not become the prefix that matches all names.</summary>
    [Fact]
    public async Task An_empty_prefix_in_the_query_is_rejected() =>
        AssertError(400, "invalid", await _api.PutAsync($"{App}?admin=", "", _admin));
}
