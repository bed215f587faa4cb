using Microsoft.Extensions.Logging;
using Ordo.Server.Runtime;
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

        Assert.Matches("^The quota 'low-priority-disk' of user 'shop' is 8.% used.*ordo topic update", warning);
        Assert.Equal([warning], await GetWarningsAsync(_shop));
        Assert.Contains($"{warning} See 'ordo cluster quotas'.", _log.GetMessages(LogLevel.Warning));
        var metrics = await GetMetricsAsync(_admin);
        Assert.Matches("""ordo_quota_used_percent{quota="low-priority-disk",user="shop"} 8\d\.\d""", metrics);
        Assert.Matches("""ordo_quota_used_percent{quota="disk"} 7\.\d""", metrics);
        Assert.Matches("""ordo_data_size_bytes{kind="messages"} 600\d{3}\n""", metrics);
    }

    [Fact]
    public async Task A_user_with_few_permissions_does_not_learn_the_names_of_other_users()
    {
        var guest = await CreateUserAndGetAuthHeaderAsync(_api, "guest", "write", _admin);
        AssertOk(await _api.PatchAsync("/v1/users/guest", """{"permissions":{"write":["guest."]}}""", _admin));
        await PublishAsync(_shop, count: 11);
        for (var i = 0; i < 60; i++)
        {
            AssertOk(
                await _api.SendAsync(
                    "POST",
                    "/v1/topics/guest.log/messages",
                    new string('x', 2500),
                    "text/plain",
                    guest
                )
            );
        }

        await _cluster.Clock.RunUntilAsync(
            Eventually.TrueAsync("the cluster is almost full", async () =>
                (await GetWarningsAsync(_admin)).Any(text =>
                    text.Contains("largest user is 'shop'", StringComparison.Ordinal)
                )
            )
        );

        var warnings = await GetWarningsAsync(guest);
        Assert.StartsWith("The quota 'disk' of the cluster", warnings[0], StringComparison.Ordinal);
        Assert.Contains("before 100%", warnings[0], StringComparison.Ordinal);
        Assert.DoesNotContain("shop", string.Concat(warnings), StringComparison.Ordinal);
        var metrics = await GetMetricsAsync(guest);
        Assert.DoesNotContain("shop", metrics, StringComparison.Ordinal);
        Assert.Contains("user=\"guest\"", metrics, StringComparison.Ordinal);
        Assert.Matches("""quota="low-priority-disk",user="#\d+"} \d""", metrics);
    }

    [Fact]
    public async Task A_user_with_few_permissions_does_not_learn_which_sequence_has_the_most_keys()
    {
        AssertOk(await _api.PatchAsync("/v1/users/shop", """{"permissions":{"write":["shop."]}}""", _admin));
        var disk = new QuotaStatus(User: null, Protocol.V1.QuotaKind.Disk, 0, 0, Bytes: 90 << 20, MaxBytes: 100 << 20)
        {
            LargestResource = QuotaResource.Keys,
            MostKeys = ("payroll", 7),
        };

        // The clock stands still, so the member does not replace this list.
        _cluster.GetHost(1).Metrics.Features.Quotas = [disk];

        Assert.Contains("payroll", Assert.Single(await GetWarningsAsync(_admin)), StringComparison.Ordinal);
        Assert.DoesNotContain("payroll", Assert.Single(await GetWarningsAsync(_shop)), StringComparison.Ordinal);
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
            var quotas = AssertOk(await _api.SendAsync("GET", "/v1/cluster/quotas", headers: _admin))["quotas"]!;
            return (long)quotas.AsArray().First(quota => (string?)quota!["resource"] == "keys")!["bytes"]!;
        }
    }

    [Fact]
    public async Task The_data_of_a_deleted_user_stays_listed_but_its_time_series_end()
    {
        await PublishAsync(_shop, count: 10);
        await WaitForMetricsAsync(metrics => metrics.Contains("user=\"shop\"", StringComparison.Ordinal));

        await _api.DeleteAsync("/v1/users/shop", _admin);

        await WaitForMetricsAsync(metrics => !metrics.Contains("user=\"shop\"", StringComparison.Ordinal));
        var quotas = AssertOk(await _api.SendAsync("GET", "/v1/cluster/quotas", headers: _admin))["quotas"]!.AsArray();
        var deleted = quotas.Where(quota => (string?)quota!["user"] == "(deleted)");
        var bytesOfAuditRecords = quotas
            .Where(quota => (string?)quota!["user"] is "root" or "(none)")
            .ToLookup(quota => (string?)quota!["resource"], quota => (long)quota!["bytes"]!);
        var memoryAndDisk = quotas
            .Take(2)
            .Select(total => (long)total!["bytes"]! - bytesOfAuditRecords[(string?)total["resource"]].Sum());
        Assert.Equal(memoryAndDisk, deleted.Select(quota => (long)quota!["bytes"]!));
    }

    [Fact]
    public async Task The_metrics_have_only_the_fullest_quotas_of_users_however_often_they_change()
    {
        const int usersPerRound = MemberMetrics.MaxUserQuotaSeries;
        for (var round = 1; round <= 6; round++)
        {
            var message = new string('x', 3000 * round);
            await Task.WhenAll(
                Enumerable
                    .Range(0, usersPerRound)
                    .Select(async i =>
                    {
                        var user = await CreateUserAndGetAuthHeaderAsync(_api, $"round-{round}-{i}", "write", _admin);
                        AssertOk(
                            await _api.SendAsync("POST", "/v1/topics/events/messages", message, "text/plain", user)
                        );
                    })
            );

            // The audit records of creating the users make the admin one of the largest.
            await WaitForMetricsAsync(metrics =>
                metrics.AsSpan().Count($",user=\"round-{round}-") + metrics.AsSpan().Count(",user=\"root\"")
                == usersPerRound
            );
            Assert.Equal(usersPerRound, (await GetMetricsAsync(_admin)).AsSpan().Count(",user="));
        }
    }

    [Fact]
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

        await WaitForMetricsAsync(metrics => metrics.Contains("{quota=\"series\"} 80\n", StringComparison.Ordinal));

        var warning = (await GetWarningsAsync(_admin))[0];
        Assert.Matches("^The quota 'series' of the cluster is 80% used.* 'receipts' has the most series", warning);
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
