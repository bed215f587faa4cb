using System.Net;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests how real members report "unavailable" and "outcome unknown" over HTTP.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class HttpFailureTests
{
    private static readonly TimeSpan ShortRequestDeadline = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task Without_a_quorum_requests_get_503_but_local_reads_and_status_work()
    {
        await using var cluster = new TestCluster(3)
        {
            ConfigureOptions = options => options with { RequestDeadline = ShortRequestDeadline },
        };
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var unavailable = await cluster.Clock.RunUntilAsync(api.PostAsync("/v1/sequences/a/next"));
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "unavailable", "1"),
            (unavailable.Status, unavailable.ErrorCode, unavailable.GetHeader("Retry-After"))
        );
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable,
            (await cluster.Clock.RunUntilAsync(api.GetAsync("/v1/sequences"))).Status
        );
        Assert.Equal("""{"sequences":[]}""", (await api.GetAsync("/v1/sequences?readLevel=local")).BodyText);
        var readiness = await cluster.Clock.RunUntilAsync(api.GetAsync("/health/ready"));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, "unavailable"), (readiness.Status, readiness.ErrorCode));
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/health/live")).Status);
        var status = await api.GetAsync("/v1/cluster");
        Assert.Equal((HttpStatusCode.OK, null), (status.Status, status.BodyJson["leader"]));
        Assert.Equal(
            ["unreachable", "unreachable"],
            status.BodyJson["members"]!.AsArray().Skip(1).Select(member => (string?)member!["role"])
        );
    }

    [Fact]
    public async Task Readiness_probes_do_not_fill_the_queue_of_reads()
    {
        await using var cluster = new TestCluster(3)
        {
            ConfigureOptions = options => options with { MaxPendingRequests = 5 },
        };
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);

        var responses = await cluster.Clock.RunUntilAsync(
            Task.WhenAll(Enumerable.Range(0, 30).Select(_ => api.GetAsync("/health/ready")))
        );

        Assert.All(responses, response => Assert.Equal("unavailable", response.ErrorCode));

        // A full queue has the same code, so only the message shows the cause.
        Assert.All(responses, response =>
            Assert.StartsWith("No quorum answered", (string?)response.BodyJson["detail"], StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Request_over_the_pending_limit_gets_503_and_the_others_complete()
    {
        await using var cluster = new TestCluster(2)
        {
            ConfigureOptions = options =>
                options with
                {
                    MaxPendingRequests = 5,
                    RequestDeadline = TimeSpan.FromMinutes(1),
                },
        };
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var requests = Enumerable.Range(0, 6).Select(_ => api.PostAsync("/v1/sequences/a/next")).ToList();
        var first = await Task.WhenAny(requests);
        var unavailable = await first;
        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "unavailable", "1"),
            (unavailable.Status, unavailable.ErrorCode, unavailable.GetHeader("Retry-After"))
        );

        await cluster.StartAllAsync();
        var responses = await cluster.Clock.RunUntilAsync(Task.WhenAll(requests.Where(task => task != first)));
        Assert.Equal([1, 2, 3, 4, 5], responses.Select(response => (int)response.BodyJson["first"]!).Order());
    }

    [Fact]
    public async Task Unknown_outcome_returns_504_and_a_retry_with_the_same_key_resolves_it()
    {
        await using var cluster = new TestCluster(2)
        {
            ConfigureOptions = options => options with { RequestDeadline = ShortRequestDeadline },
        };
        var leader = await cluster.StartAllAsync();
        await cluster.CreateApiClient(leader).PostAsync("/v1/sequences/first/next");
        var follower = 3 - leader;
        await cluster.StopFollowerAsync(follower);

        var request = cluster.CreateApiClient(leader).PostAsync("/v1/sequences/a/next", ("Idempotency-Key", "k"));
        await Eventually.TrueAsync("the command is pending", () => cluster.CountPendingCommands(leader) == 1);
        var timedOut = await cluster.Clock.RunUntilAsync(request);
        Assert.Equal((HttpStatusCode.GatewayTimeout, "outcome-unknown"), (timedOut.Status, timedOut.ErrorCode));

        await cluster.StartAllAsync();
        var retried = await cluster
            .CreateApiClient(follower)
            .PostAsync("/v1/sequences/a/next", ("Idempotency-Key", "k"));
        Assert.Equal((1, 1), ((int)retried.BodyJson["first"]!, (int)retried.BodyJson["last"]!));
        var second = await cluster.CreateApiClient(leader).PostAsync("/v1/sequences/a/next", ("Idempotency-Key", "k2"));
        Assert.Equal(2, (int)second.BodyJson["first"]!);
    }

    [Fact]
    public async Task Every_member_serves_reads_and_writes()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(
                id,
                (int)(await cluster.CreateApiClient(id).PostAsync("/v1/sequences/a/next")).BodyJson["first"]!
            );
            Assert.Equal(
                id,
                (int)(await cluster.CreateApiClient(4 - id).GetAsync("/v1/sequences/a")).BodyJson["lastId"]!
            );
            Assert.Equal(HttpStatusCode.OK, (await cluster.CreateApiClient(id).GetAsync("/health/ready")).Status);
        }
    }

    [Fact]
    public async Task Concurrent_requests_with_one_key_on_all_members_get_the_same_id()
    {
        await using var cluster = new TestCluster(3);
        await cluster.StartAllAsync();
        for (var round = 1; round <= 20; round++)
        {
            var key = $"round-{round}";
            var responses = await Task.WhenAll(
                Enumerable
                    .Range(1, 3)
                    .Select(id =>
                        cluster.CreateApiClient(id).PostAsync("/v1/sequences/a/next", ("Idempotency-Key", key))
                    )
            );
            Assert.Equal([round, round, round], responses.Select(response => (int)response.BodyJson["first"]!));
            Assert.Equal(2, responses.Count(response => (bool)response.BodyJson["replayed"]!));
        }
    }
}
