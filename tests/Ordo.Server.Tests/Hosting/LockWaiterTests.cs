using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using static Ordo.Server.Tests.Http.LockRequests;

namespace Ordo.Server.Tests.Hosting;

/// <summary>A request waits for a lock exactly as long as its client does. These tests use real connections.</summary>
public sealed class LockWaiterTests(ListeningMemberFixture member) : IClassFixture<ListeningMemberFixture>
{
    private readonly TestApiClient _api = member.Api;

    [Theory]
    [InlineData("1.1")]
    [InlineData("2.0")]
    public async Task An_HTTP_waiter_that_disconnects_leaves_the_queue(string version)
    {
        var name = $"http-{version}";
        var holder = await _api.HoldLockAsync(name);
        using var http = TestApiClient.CreateHttpClient(_api.BaseAddress, Version.Parse(version));
        var waiter = await new TestApiClient(http).JoinQueueAsync(name);

        http.CancelPendingRequests();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiter.Response);
        await _api.WaitForWaitersAsync(name, 0);
        await _api.DeleteAsync($"/v1/leases/{holder.Lease}");
        Assert.Empty((await _api.GetLockAsync(name))["holders"]!.AsArray());
    }

    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task A_gRPC_waiter_leaves_the_queue_at_its_deadline()
    {
        await _api.HoldLockAsync("deadline");
        using var channel = GrpcChannel.ForAddress(_api.BaseAddress);
        var client = new LockService.LockServiceClient(channel);

        // The short deadlines pass while the command is being committed, and the long ones while the lease is queued.
        for (var timeoutMs = 512; timeoutMs > 0; timeoutMs /= 2)
        {
            var lease = ulong.Parse(await _api.GrantLeaseAsync(), CultureInfo.InvariantCulture);
            using var call = client.AcquireLockAsync(
                new AcquireLockRequest
                {
                    Name = "deadline",
                    LeaseId = lease,
                    Wait = new() { Seconds = 3600 },
                },
                deadline: DateTime.UtcNow.AddMilliseconds(timeoutMs),
                cancellationToken: TestContext.Current.CancellationToken
            );
            await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        }

        await _api.WaitForWaitersAsync("deadline", 0);
    }

    [Fact]
    public async Task A_wait_outlasts_the_request_deadline_of_the_member()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { RequestDeadline = TimeSpan.FromSeconds(10) },
        };
        await cluster.StartMemberAsync(1);
        var api = cluster.CreateApiClient(1);
        var holder = await api.HoldLockAsync("long");
        var waiter = await api.JoinQueueAsync("long");

        AssertOk(
            await cluster.Clock.SkipUntilAsync(
                api.GetAsync($"/v1/locks/long/watch?knownTokens={holder.Token}&wait=11s")
            )
        );
        await api.DeleteAsync($"/v1/leases/{holder.Lease}");

        AssertGranted(await waiter.Response);
    }
}
