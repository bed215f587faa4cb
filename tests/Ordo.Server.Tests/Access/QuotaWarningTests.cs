using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;
using Ordo.StateMachine;
using static Ordo.Server.Tests.Access.TestUsers;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Access;

/// <summary>The metrics, the log and the cluster status show what is filling up, and who uses it.</summary>
[Tier(TestTier.Integration)]
public sealed class QuotaWarningTests : IAsyncLifetime
{
    private readonly RecordingLogger _log = new();
    private readonly TestCluster _cluster;
    private TestApiClient _api = null!;
    private (string, string) _admin;
    private (string, string) _shop;

    public QuotaWarningTests() =>
        _cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { DiskBytes = 8 * 1024 * 1024 },
            LoggerFactory = _log,
        };

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _admin = await CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
        _shop = await CreateUserAndGetAuthHeaderAsync(_api, "shop", "write", _admin);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task A_user_near_its_own_limit_is_reported_although_the_cluster_is_almost_empty()
    {
        AssertOk(
            await _api.PatchAsync(
                "/v1/users/shop",
                """{"permissions":{"write":["events"]},"quotaPercent":10}""",
                _admin
            )
        );
        await PublishAsync(_shop, count: 1);

        var warning = Assert.Single(await WaitForWarningsAsync(_admin, count: 1));

        Assert.Matches("^The disk quota of 'shop' is 7.% used.*ordo topic trim", warning);
        Assert.Equal([warning], await GetWarningsAsync(_shop));
        Assert.Contains($"{warning} See 'ordo cluster quotas'.", _log.GetMessages(LogLevel.Warning));
        var metrics = await GetMetricsAsync(_admin);
        Assert.Matches("""ordo_quota_used_percent{quota="disk",scope="user"} 7\d\.\d""", metrics);
        Assert.Matches("""ordo_quota_used_percent{quota="disk",scope="cluster"} 7\.\d""", metrics);
        Assert.Matches("""ordo_data_size_bytes{kind="messages"} 60\d{4}\n""", metrics);
        Assert.DoesNotContain("quota=\"topics\"", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_user_with_few_permissions_does_not_learn_the_names_of_other_users_or_their_data()
    {
        var guest = await CreateUserAndGetAuthHeaderAsync(_api, "guest", "write", _admin);
        AssertOk(await _api.PatchAsync("/v1/users/guest", """{"permissions":{"write":["guest."]}}""", _admin));
        AssertOk(await _api.PatchAsync("/v1/users/shop", """{"quotaPercent":99}""", _admin));
        await PublishAsync(_shop, count: 10);

        var warnings = await WaitForWarningsAsync(_admin, count: 2);

        var ofGuest = Assert.Single(await GetWarningsAsync(guest));
        Assert.StartsWith("The cluster's disk budget is 72% used", ofGuest, StringComparison.Ordinal);
        Assert.Equal(
            $"{ofGuest} Most of the data belongs to the user 'shop'. Member 1 limits this budget.",
            warnings[0]
        );
        Assert.DoesNotContain("shop", ofGuest + await GetMetricsAsync(guest), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/v1/sequences/orders", "next")]
    [InlineData("/v1/topics/events", "messages")]
    public async Task Only_an_admin_can_expire_keys_which_frees_the_disk(string path, string action)
    {
        var keyedPath = $"{path}/{action}?idempotencyKey=k";
        AssertOk(await _api.PostAsync(keyedPath, _shop));

        AssertError(403, "forbidden", await _api.PostAsync($"{path}/expire-keys", _shop));
        Assert.True(await GetKeyBytesAsync() > 0);
        AssertNoContent(await _api.PostAsync($"{path}/expire-keys", _admin));

        Assert.Equal(0, await GetKeyBytesAsync());
        Assert.Equal(2, (long)AssertOk(await _api.PostAsync(keyedPath, _shop))["first"]!);

        async Task<long> GetKeyBytesAsync()
        {
            var kinds = (await GetQuotasAsync())["kinds"]!.AsArray();
            return kinds.Where(kind => (string?)kind!["name"] == "keys").Sum(kind => (long)kind!["diskBytes"]!);
        }
    }

    [Fact]
    public async Task The_data_of_a_deleted_user_stays_listed()
    {
        await PublishAsync(_shop, count: 10);
        var ofShop = (await GetQuotasAsync())["users"]![0]!;

        await _api.DeleteAsync("/v1/users/shop", _admin);

        var ofDeleted = (await GetQuotasAsync())["users"]![0]!;
        Assert.Equal(("shop", "(deleted)"), ((string?)ofShop["name"], (string?)ofDeleted["name"]));
        Assert.InRange((long)ofDeleted["diskBytes"]!, 6_000_000, 6_001_000);
    }

    [Fact]
    [Part(TestPart.Variants)]
    public async Task The_sequence_with_the_most_series_is_reported()
    {
        await _api.PutAsync("/v1/sequences/receipts", """{"format":"{series}-{id}"}""", _admin);
        foreach (var batch in Enumerable.Range(0, SeriesRules.MaxSeriesPerRegister * 4 / 5).Chunk(50))
        {
            await Task.WhenAll(
                batch.Select(async series =>
                    AssertOk(
                        await _api.PostAsync($"/v1/sequences/receipts/next?date=2026-01-01&series=B{series}", _shop)
                    )
                )
            );
        }

        await WaitForMetricsAsync(metrics =>
            metrics.Contains("{quota=\"series\",scope=\"cluster\"} 80\n", StringComparison.Ordinal)
        );

        var warning = (await GetWarningsAsync(_admin))[0];
        Assert.Matches("^A sequence has .* series.* The sequence is 'receipts'", warning);
    }

    private async Task PublishAsync((string, string) user, int count)
    {
        for (var i = 0; i < count; i++)
        {
            AssertOk(
                await _api.SendAsync("POST", "/v1/topics/events/messages", new string('x', 600_000), "text/plain", user)
            );
        }
    }

    private async Task<JsonNode> GetQuotasAsync() =>
        AssertOk(await _api.SendAsync("GET", "/v1/cluster/quotas", headers: _admin));

    private async Task<string> GetMetricsAsync((string, string) user) =>
        (await _api.SendAsync("GET", "/metrics", headers: user)).BodyText;

    private Task WaitForMetricsAsync(Func<string, bool> condition) =>
        _cluster.Clock.RunUntilAsync(
            Eventually.TrueAsync("the metrics are updated", async () => condition(await GetMetricsAsync(_admin)))
        );

    private async Task<string[]> GetWarningsAsync((string, string) user)
    {
        var status = AssertOk(await _api.SendAsync("GET", "/v1/cluster", headers: user));
        return [.. status["quotaWarnings"]!.AsArray().GetValues<string>()];
    }

    private async Task<string[]> WaitForWarningsAsync((string, string) user, int count)
    {
        await _cluster.Clock.RunUntilAsync(
            Eventually.TrueAsync("the member warns", async () => (await GetWarningsAsync(user)).Length >= count)
        );
        return await GetWarningsAsync(user);
    }
}
