using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Connections;

/// <summary>Tests when the client keeps a connection and when it fails over.</summary>
public sealed class MemberConnectionTests
{
    [Fact]
    public async Task Call_on_a_disposed_channel_fails_as_unavailable_and_unsent()
    {
        var channel = CreateUnreachableChannel();
        channel.Dispose();
        var call = await Assert.ThrowsAsync<MemberCallException>(() =>
            channel.CallUnaryAsync(
                ReadInvoker.GetClusterRpc,
                new GetClusterRequest(),
                TimeSpan.FromSeconds(1),
                CancellationToken.None
            )
        );
        Assert.Equal((StatusCode.Unavailable, false), (call.StatusCode, call.WasRequestSent));
    }

    [Fact]
    public async Task Call_without_a_connection_is_reported_as_unsent()
    {
        using var channel = CreateUnreachableChannel();
        var call = await Assert.ThrowsAsync<MemberCallException>(() =>
            channel.CallUnaryAsync(
                ReadInvoker.GetClusterRpc,
                new GetClusterRequest(),
                TimeSpan.FromSeconds(30),
                CancellationToken.None
            )
        );
        Assert.Equal((StatusCode.Unavailable, false), (call.StatusCode, call.WasRequestSent));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Call_that_reached_the_member_is_reported_as_sent(bool isCanceled)
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        using var channel = CreateChannel(new Uri($"http://{member.Address}"));
        using var cancellationSource = new CancellationTokenSource();
        member.BeforeUnaryCallHook = _ => new TaskCompletionSource().Task;
        member.OnUnaryCallReceived = _ =>
        {
            if (isCanceled)
            {
                cancellationSource.Cancel();
            }
            else
            {
                member.AbortConnections();
            }
        };
        var call = channel.CallUnaryAsync(
            ReadInvoker.GetClusterRpc,
            new GetClusterRequest(),
            TimeSpan.FromMinutes(1),
            cancellationSource.Token
        );
        var failure = isCanceled
            ? (await Assert.ThrowsAsync<OperationCanceledException>(() => call)).InnerException
            : await Assert.ThrowsAsync<MemberCallException>(() => call);
        Assert.True(Assert.IsType<MemberCallException>(failure).WasRequestSent);
    }

    [Fact]
    public async Task Canceled_call_whose_response_was_disposed_is_not_a_connection_failure()
    {
        using var channel = CreateUnreachableChannel();
        using var cancellation = new CancellationTokenSource();
        CallAttempt<Cluster> attempt = async (_, _) =>
        {
            await cancellation.CancelAsync();
            var disposed = new ObjectDisposedException(nameof(HttpContent));
            throw new RpcException(new Status(StatusCode.Internal, "Error starting gRPC call.", disposed));
        };

        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            channel.RunAsync(attempt, TimeSpan.FromMinutes(1), WaitKind.Repeatable, cancellation.Token)
        );
    }

    [Fact]
    public async Task Session_quota_error_is_reported_and_keeps_the_connection()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        member.UnaryCallErrorSelector = method =>
            method == "CreateSession" ? FakeCluster.CreateRpcException(OrdoErrorCode.QuotaExceeded) : null;
        var orders = harness.Client.GetSequence("orders");
        for (var i = 0; i < 3; i++)
        {
            var rejected = await Assert.ThrowsAsync<OrdoRejectedException>(async () => await orders.NextAsync());
            Assert.Equal(OrdoErrorCode.QuotaExceeded, rejected.ErrorCode);
        }

        member.UnaryCallErrorSelector = _ => null;
        Assert.Equal(1, await orders.NextAsync());
        Assert.Equal(1, member.TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Call_timeout_does_not_close_the_shared_connection()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        member.BeforeUnaryCallHook = method =>
            method == "GetSequence" ? new TaskCompletionSource().Task : Task.CompletedTask;
        var read = orders.GetAsync();
        await Wait.UntilTrueAsync(() => member.ActiveUnaryCallCount == 1);
        await harness.Clock.AdvanceToTimerAsync(ClientHarness.LongTimeout);
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => read);
        Assert.Equal(2, await orders.NextAsync());
        Assert.Equal(1, member.TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Stalled_call_fails_over_to_a_new_connection()
    {
        await using var harness = await ClientHarness.StartAsync(members: 2, options =>
            options.StallTimeout = ClientHarness.ShortStallTimeout
        );
        var orders = harness.Client.GetSequence("orders");
        Assert.Equal(1, await orders.NextAsync());
        var first = harness.Client.ConnectionManager.CurrentConnection;
        var getCalls = 0;
        foreach (var member in harness.FakeMembers)
        {
            member.BeforeUnaryCallHook = method =>
                method == "GetSequence" && Interlocked.Increment(ref getCalls) == 1
                    ? new TaskCompletionSource().Task
                    : Task.CompletedTask;
        }

        var read = orders.GetAsync();
        await Wait.UntilTrueAsync(() => Volatile.Read(ref getCalls) == 1);
        await harness.Clock.AdvanceToTimerAsync(ClientHarness.ShortStallTimeout);
        Assert.Equal(1, (await harness.Client.SkipBackoffsAsync(read))!.LastId);
        Assert.NotSame(first, harness.Client.ConnectionManager.CurrentConnection);
    }

    [Fact]
    public async Task Backs_off_from_members_that_only_respond_to_GetCluster()
    {
        var timeout = TimeSpan.FromSeconds(40);
        await using var harness = await ClientHarness.StartAsync(members: 2, options =>
        {
            options.Timeout = timeout;
            options.MaxBackoff = TimeSpan.FromSeconds(2);
        });
        foreach (var member in harness.FakeMembers)
        {
            member.UnaryCallErrorSelector = method =>
                method == "GetCluster"
                    ? null
                    : new RpcException(new Status(StatusCode.Internal, "Broken by the test."));
        }

        var call = harness.Client.GetSequence("orders").NextAsync().AsTask();
        while (harness.Clock.Elapsed < timeout)
        {
            await harness.Client.WaitForReconnectBackoffAsync();
            harness.Clock.Advance(ClientHarness.TickInterval);
        }

        await Assert.ThrowsAsync<OrdoUnavailableException>(() => call);
        // The backoff for each member grows to between 1 and 2 seconds, which limits the number of connections.
        Assert.InRange(harness.FakeMembers.Sum(member => member.TotalAcceptedConnectionCount), 40, 100);
    }

    private static readonly Uri UnreachableAddress = new("http://127.0.0.1:1");

    private static MemberChannel CreateUnreachableChannel() => CreateChannel(UnreachableAddress);

    private static MemberChannel CreateChannel(Uri address)
    {
        var settings = ClientHarness.CreateSettings(new OrdoClientOptions());
        return new MemberChannel(new NetworkTransport(settings).Connect(address), settings.Clock);
    }
}
