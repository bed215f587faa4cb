using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// Tests how real members report "unavailable" and "outcome unknown" over gRPC, and how they handle clients that stop
/// reading or cancel.
/// </summary>
public sealed class GrpcFailureTests
{
    private static readonly TimeSpan ShortRequestDeadline = TimeSpan.FromMilliseconds(100);
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Without_a_quorum_all_calls_except_local_reads_are_unavailable()
    {
        await using var cluster = new TestCluster(3)
        {
            ConfigureOptions = options => options with { RequestDeadline = ShortRequestDeadline },
        };
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster, 1);
        var unavailable = await AssertThrowsRpcExceptionAsync(
            CreateSequencesClient(channel)
                .NextAsync(new NextRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                .ResponseAsync
        );
        Assert.Equal((StatusCode.Unavailable, "unavailable"), GetStatusAndReason(unavailable));
        Assert.Contains("No leader", unavailable.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(
            (StatusCode.Unavailable, "unavailable"),
            GetStatusAndReason(
                await AssertThrowsRpcExceptionAsync(
                    CreateSequencesClient(channel)
                        .GetAsync(new GetRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                        .ResponseAsync
                )
            )
        );
        var localRead = new GetRequest { Name = "a", Level = ReadLevel.Local };
        Assert.Equal(
            (StatusCode.NotFound, "sequence-not-found"),
            GetStatusAndReason(
                await AssertThrowsRpcExceptionAsync(
                    CreateSequencesClient(channel)
                        .GetAsync(localRead, cancellationToken: TestCancellationToken)
                        .ResponseAsync
                )
            )
        );
        Assert.Equal(
            (StatusCode.Unavailable, "unavailable"),
            GetStatusAndReason(await SendStreamItemAndReadReplyAsync(channel, new NextItem { Number = 1, Name = "a" }))
        );
    }

    [Fact]
    public async Task Call_over_the_pending_limit_is_unavailable_and_the_others_complete()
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
        using var channel = CreateChannel(cluster, 1);
        var calls = Enumerable
            .Range(0, 6)
            .Select(_ =>
                CreateSequencesClient(channel)
                    .NextAsync(new NextRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                    .ResponseAsync
            )
            .ToList();
        var first = await Task.WhenAny(calls);
        var unavailable = await AssertThrowsRpcExceptionAsync(first);
        Assert.Equal((StatusCode.Unavailable, "unavailable"), GetStatusAndReason(unavailable));
        Assert.StartsWith("Busy: 5 commands are pending", unavailable.Status.Detail, StringComparison.Ordinal);
        await cluster.StartMemberAsync(2);
        var responses = await Task.WhenAll(calls.Where(task => task != first));
        Assert.Equal([1, 2, 3, 4, 5], responses.Select(response => response.First).Order());
    }

    [Fact]
    public async Task Unknown_outcome_is_reported_and_a_retry_with_the_same_key_resolves_it()
    {
        await using var cluster = CreateClusterWithLongElectionTimeout(ShortRequestDeadline);
        var (leader, follower) = await StartClusterAndStopFollowerAsync(cluster);
        using var channel = CreateChannel(cluster, leader);
        var timedOut = await AssertThrowsRpcExceptionAsync(
            CreateSequencesClient(channel)
                .NextAsync(new NextRequest { Name = "a", Key = "k" }, cancellationToken: TestCancellationToken)
                .ResponseAsync
        );
        Assert.Equal((StatusCode.DeadlineExceeded, "outcome-unknown"), GetStatusAndReason(timedOut));
        Assert.Contains("same idempotency key", timedOut.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(
            (StatusCode.DeadlineExceeded, "outcome-unknown"),
            GetStatusAndReason(
                await SendStreamItemAndReadReplyAsync(
                    channel,
                    new NextItem
                    {
                        Number = 1,
                        Name = "b",
                        Key = "k",
                    }
                )
            )
        );

        await cluster.StartMemberAsync(follower);
        var retried = await RetryUntilSuccessAsync(() =>
            CreateSequencesClient(channel)
                .NextAsync(new NextRequest { Name = "a", Key = "k" }, cancellationToken: TestCancellationToken)
                .ResponseAsync
        );
        Assert.Equal((1, 1), (retried.First, retried.Last));
        Assert.Equal(
            1,
            (
                await RetryUntilSuccessAsync(() =>
                    CreateSequencesClient(channel)
                        .NextAsync(new NextRequest { Name = "b", Key = "k" }, cancellationToken: TestCancellationToken)
                        .ResponseAsync
                )
            ).First
        );
    }

    [Fact]
    public async Task Stream_applies_backpressure_when_the_client_does_not_read()
    {
        const int FrameCount = 100;
        const int ItemsPerFrame = 1000;

        // The member accepts up to 8,192 items per stream before it must write replies. Written replies then fill two
        // 64 KiB buffers, and each reply takes at least 10 bytes.
        const int MaxBufferedItems = 8192 + (2 * 64 * 1024 / 10);
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var channel = CreateChannel(cluster, 1);
        using var call = CreateSequencesClient(channel).NextStream(cancellationToken: TestCancellationToken);
        var writeTask = WriteAsync();
        for (var i = 0; i < 300; i++)
        {
            await RetryUntilSuccessAsync(() =>
                CreateSequencesClient(channel)
                    .NextAsync(new NextRequest { Name = "meanwhile" }, cancellationToken: TestCancellationToken)
                    .ResponseAsync
            );
        }

        Assert.InRange(
            (
                await CreateSequencesClient(channel)
                    .GetAsync(new GetRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                    .ResponseAsync
            ).Last,
            1,
            MaxBufferedItems
        );
        Assert.False(writeTask.IsCompleted);
        var completedNumbers = new HashSet<ulong>();
        await foreach (var frame in call.ResponseStream.ReadAllAsync(TestCancellationToken))
        {
            Assert.All(frame.Items, item =>
                Assert.True(item.Code == 0 && completedNumbers.Add(item.Number), $"{item}")
            );
        }

        await writeTask;
        Assert.Equal(FrameCount * ItemsPerFrame, completedNumbers.Count);

        async Task WriteAsync()
        {
            for (var frame = 0; frame < FrameCount; frame++)
            {
                var firstNumber = (ulong)(frame * ItemsPerFrame) + 1;
                await call.RequestStream.WriteAsync(
                    new NextFrame
                    {
                        Items =
                        {
                            Enumerable
                                .Range(0, ItemsPerFrame)
                                .Select(item => new NextItem { Number = firstNumber + (ulong)item, Name = "a" }),
                        },
                    },
                    TestCancellationToken
                );
            }

            await call.RequestStream.CompleteAsync();
        }
    }

    [Fact]
    public async Task Member_keeps_serving_after_a_stream_with_pending_items_is_canceled()
    {
        const int MaxPending = 5;
        await using var cluster = CreateClusterWithLongElectionTimeout(TimeSpan.FromMinutes(1));
        cluster.ConfigureOptions = ComposeOptionOverrides(cluster.ConfigureOptions, options =>
            options with
            {
                MaxPendingRequests = MaxPending,
            }
        );
        var (leader, follower) = await StartClusterAndStopFollowerAsync(cluster);
        using var channel = CreateChannel(cluster, leader);
        using (var call = CreateSequencesClient(channel).NextStream(cancellationToken: TestCancellationToken))
        {
            // Send one item more than the limit on pending requests. When the member rejects that item, the test knows
            // that all earlier items are pending.
            await call.RequestStream.WriteAsync(
                new NextFrame
                {
                    Items =
                    {
                        Enumerable
                            .Range(1, MaxPending + 1)
                            .Select(item => new NextItem { Number = (ulong)item, Name = "a" }),
                    },
                },
                TestCancellationToken
            );
            Assert.True(
                await call.ResponseStream.MoveNext(TestCancellationToken)
                    && call.ResponseStream.Current.Items.Any(item => item.Reason == "unavailable")
            );
        }

        await cluster.StartMemberAsync(follower);
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, MaxPending)
                .Select(_ =>
                    RetryUntilSuccessAsync(() =>
                        CreateSequencesClient(channel)
                            .NextAsync(new NextRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                            .ResponseAsync
                    )
                )
        );
        Assert.Equal(MaxPending, responses.DistinctBy(response => response.First).Count());
    }

    private static GrpcChannel CreateChannel(TestCluster cluster, int id) =>
        GrpcChannel.ForAddress(
            $"http://{cluster.MemberConfigEntries[id - 1].Address}:{cluster.MemberConfigEntries[id - 1].ApiPort}"
        );

    private static Sequences.SequencesClient CreateSequencesClient(GrpcChannel channel) => new(channel);

    /// <summary>
    /// Creates two members with a long election timeout. A leader without a quorum steps down after that timeout. The
    /// timeout must therefore be longer than the test's requests take on a busy machine. As a side effect, the first
    /// election is delayed.
    /// </summary>
    private static TestCluster CreateClusterWithLongElectionTimeout(TimeSpan deadline) =>
        new(2)
        {
            ConfigureOptions = options =>
                options with
                {
                    RequestDeadline = deadline,
                    ElectionTimeoutMin = 50 * ShortRequestDeadline,
                    ElectionTimeoutMax = 60 * ShortRequestDeadline,
                },
        };

    private static Func<T, T> ComposeOptionOverrides<T>(Func<T, T> first, Func<T, T> second) =>
        value => second(first(value));

    private static async Task<(int Leader, int Follower)> StartClusterAndStopFollowerAsync(TestCluster cluster)
    {
        await Task.WhenAll(cluster.StartMemberAsync(1), cluster.StartMemberAsync(2));
        using var channel = CreateChannel(cluster, 1);
        await RetryUntilSuccessAsync(() =>
            CreateSequencesClient(channel)
                .NextAsync(new NextRequest { Name = "first" }, cancellationToken: TestCancellationToken)
                .ResponseAsync
        );
        var leader = (int)(await cluster.CreateApiClient(1).GetAsync("/v1/cluster")).BodyJson["leader"]!;
        await cluster.StopMemberAsync(3 - leader);
        return (leader, 3 - leader);
    }

    private static async Task<RpcException> AssertThrowsRpcExceptionAsync(Task call) =>
        await Assert.ThrowsAsync<RpcException>(() => call);

    private static (StatusCode, string?) GetStatusAndReason(RpcException failure) =>
        (failure.StatusCode, failure.Trailers.GetValue("ordo-reason"));

    private static (StatusCode, string?) GetStatusAndReason(NextItemReply reply) =>
        ((StatusCode)reply.Code, reply.Reason);

    private static async Task<NextItemReply> SendStreamItemAndReadReplyAsync(GrpcChannel channel, NextItem item)
    {
        using var call = CreateSequencesClient(channel).NextStream(cancellationToken: TestCancellationToken);
        await call.RequestStream.WriteAsync(new NextFrame { Items = { item } }, TestCancellationToken);
        Assert.True(await call.ResponseStream.MoveNext(TestCancellationToken));
        return Assert.Single(call.ResponseStream.Current.Items);
    }

    private static async Task<T> RetryUntilSuccessAsync<T>(Func<Task<T>> call)
    {
        while (true)
        {
            try
            {
                return await call();
            }
            catch (RpcException failure)
                when (failure.Trailers.GetValue("ordo-reason") is "unavailable" or "outcome-unknown")
            {
                TestCancellationToken.ThrowIfCancellationRequested();
            }
        }
    }
}
