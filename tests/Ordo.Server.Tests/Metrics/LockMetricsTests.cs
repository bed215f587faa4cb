using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Http;

namespace Ordo.Server.Tests.Metrics;

public sealed class LockMetricsTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Fact]
    public async Task Metrics_count_leases_locks_and_their_requests()
    {
        await _api.HoldLockAsync("kept");
        var (lease, _) = await _api.HoldLockAsync("released");
        await _api.PostAsync($"/v1/locks/released/release?leaseId={lease}");
        await _api.PostAsync($"/v1/leases/{lease}/keep-alive");

        string[] missing = [];
        string[] expected =
        [
            "ordo_leases{} 2",
            "ordo_locks{} 1",
            """ordo_request_duration_seconds_count{operation="acquire"} 2""",
            """ordo_request_duration_seconds_count{operation="release"} 1""",
            """ordo_request_duration_seconds_count{operation="keepalive"} 1""",
        ];
        await Eventually.TrueAsync(
            () => string.Join(", ", missing),
            async () =>
            {
                missing = [.. expected.Except((await _api.GetAsync("/metrics")).BodyText.Split('\n'))];
                return missing.Length == 0;
            }
        );
    }
}
