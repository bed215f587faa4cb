using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// Tests how real members report "unavailable" and "outcome unknown" over gRPC, and how they handle clients that stop
/// reading or cancel.
/// </summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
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
        var unavailable = await cluster.Clock.RunUntilAsync(
            AssertThrowsRpcExceptionAsync(
                CreateSequencesClient(channel)
                    .NextAsync(new NextRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                    .ResponseAsync
            )
        );
        Assert.Equal((StatusCode.Unavailable, "unavailable"), GetStatusAndCode(unavailable));
        Assert.Equal(
            (StatusCode.Unavailable, "unavailable"),
            GetStatusAndCode(
                await cluster.Clock.RunUntilAsync(
                    AssertThrowsRpcExceptionAsync(
                        CreateSequencesClient(channel)
                            .GetSequenceAsync(
                                new GetSequenceRequest { Name = "a" },
                                cancellationToken: TestCancellationToken
                            )
                            .ResponseAsync
                    )
                )
            )
        );
        var localRead = new GetSequenceRequest { Name = "a", ReadLevel = ReadLevel.Local };
        Assert.Equal(
            (StatusCode.NotFound, "sequence-not-found"),
            GetStatusAndCode(
                await AssertThrowsRpcExceptionAsync(
                    CreateSequencesClient(channel)
                        .GetSequenceAsync(localRead, cancellationToken: TestCancellationToken)
                        .ResponseAsync
                )
            )
        );
        Assert.Equal(
            (FailureKind.Unavailable, "unavailable"),
            GetKindAndCode(
                await cluster.Clock.RunUntilAsync(
                    SendStreamItemAndReadReplyAsync(
                        channel,
                        new RequestItem
                        {
                            RequestNumber = 1,
                            Next = new() { Name = "a" },
                        }
                    )
                )
            )
        );
    }

    [Fact]
    public async Task Unknown_outcome_is_reported_and_a_retry_with_the_same_key_resolves_it()
    {
        await using var cluster = new TestCluster(2)
        {
            ConfigureOptions = options => options with { RequestDeadline = ShortRequestDeadline },
        };
        var leader = await IsolateLeaderAsync(cluster);
        using var channel = CreateChannel(cluster, leader);
        var call = AssertThrowsRpcExceptionAsync(NextAsync("a"));
        var item = SendStreamItemAndReadReplyAsync(
            channel,
            new RequestItem
            {
                RequestNumber = 1,
                Next = new() { Name = "b", IdempotencyKey = "k" },
            }
        );
        await Eventually.TrueAsync("both commands are pending", () => cluster.CountPendingCommands(leader) == 2);

        await cluster.Clock.RunUntilAsync(Task.WhenAll(call, item));

        Assert.Equal((StatusCode.DeadlineExceeded, "outcome-unknown"), GetStatusAndCode(await call));
        Assert.Equal((FailureKind.OutcomeUnknown, "outcome-unknown"), GetKindAndCode(await item));
        await cluster.StartAllAsync();
        Assert.Equal((1, 1), (await NextAsync("a"), await NextAsync("b")));

        async Task<long> NextAsync(string name)
        {
            var request = new NextRequest { Name = name, IdempotencyKey = "k" };
            var reply = await CreateSequencesClient(channel)
                .NextAsync(request, cancellationToken: TestCancellationToken);
            return reply.Last;
        }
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
        using var call = new SessionService.SessionServiceClient(channel).Execute(
            cancellationToken: TestCancellationToken
        );
        var writeTask = WriteAsync();
        for (var i = 0; i < 300; i++)
        {
            await CreateSequencesClient(channel)
                .NextAsync(new NextRequest { Name = "meanwhile" }, cancellationToken: TestCancellationToken)
                .ResponseAsync;
        }

        Assert.InRange(
            (
                await CreateSequencesClient(channel)
                    .GetSequenceAsync(new GetSequenceRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                    .ResponseAsync
            ).LastId,
            1,
            MaxBufferedItems
        );
        Assert.False(writeTask.IsCompleted);
        var completedNumbers = new HashSet<ulong>();
        await foreach (var frame in call.ResponseStream.ReadAllAsync(TestCancellationToken))
        {
            Assert.All(frame.Items, item =>
                Assert.True(item.Next is not null && completedNumbers.Add(item.RequestNumber), $"{item}")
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
                    new ExecuteRequest
                    {
                        Items =
                        {
                            Enumerable
                                .Range(0, ItemsPerFrame)
                                .Select(item => new RequestItem
                                {
                                    RequestNumber = firstNumber + (ulong)item,
                                    Next = new() { Name = "a" },
                                }),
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
        const int MaxPending = StateMachine.BatchCommand.MaxItems; // A batch is accepted or rejected as a whole.
        await using var cluster = new TestCluster(2)
        {
            ConfigureOptions = options => options with { MaxPendingRequests = MaxPending },
        };
        var leader = await IsolateLeaderAsync(cluster);
        using var channel = CreateChannel(cluster, leader);
        using (
            var call = new SessionService.SessionServiceClient(channel).Execute(
                cancellationToken: TestCancellationToken
            )
        )
        {
            // Send one item more than the limit on pending requests. When the member rejects that item, the test knows
            // that all earlier items are pending.
            await call.RequestStream.WriteAsync(
                new ExecuteRequest
                {
                    Items =
                    {
                        Enumerable
                            .Range(1, MaxPending + 1)
                            .Select(item => new RequestItem
                            {
                                RequestNumber = (ulong)item,
                                Next = new() { Name = "a" },
                            }),
                    },
                },
                TestCancellationToken
            );
            Assert.True(
                await call.ResponseStream.MoveNext(TestCancellationToken)
                    && call.ResponseStream.Current.Items.Any(item => item.Problem?.Code == "unavailable")
            );
        }

        await cluster.StartAllAsync();
        await cluster.Clock.RunUntilAsync(
            Eventually.TrueAsync("the canceled items are applied", () => cluster.CountPendingCommands(leader) == 0)
        );
        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, MaxPending)
                .Select(_ =>
                    CreateSequencesClient(channel)
                        .NextAsync(new NextRequest { Name = "a" }, cancellationToken: TestCancellationToken)
                        .ResponseAsync
                )
        );
        Assert.Equal(MaxPending, responses.DistinctBy(response => response.First).Count());
    }

    private static GrpcChannel CreateChannel(TestCluster cluster, int id) =>
        GrpcChannel.ForAddress(
            $"http://{cluster.MemberConfigEntries[id - 1].Address}:{cluster.MemberConfigEntries[id - 1].ApiPort}"
        );

    private static SequenceService.SequenceServiceClient CreateSequencesClient(GrpcChannel channel) => new(channel);

    /// <summary>Leaves the leader of two members without a quorum, and returns its ID.</summary>
    private static async Task<int> IsolateLeaderAsync(TestCluster cluster)
    {
        var leader = await cluster.StartAllAsync();
        await cluster.CreateApiClient(leader).PostAsync("/v1/sequences/first/next");
        await cluster.StopFollowerAsync(3 - leader);
        return leader;
    }

    private static async Task<RpcException> AssertThrowsRpcExceptionAsync(Task call) =>
        await Assert.ThrowsAsync<RpcException>(() => call);

    private static (StatusCode, string?) GetStatusAndCode(RpcException failure) =>
        (failure.StatusCode, failure.Trailers.GetValue("ordo-error-code"));

    private static (FailureKind, string) GetKindAndCode(ResponseItem item) => (item.Problem.Kind, item.Problem.Code);

    private static async Task<ResponseItem> SendStreamItemAndReadReplyAsync(GrpcChannel channel, RequestItem item)
    {
        using var call = new SessionService.SessionServiceClient(channel).Execute(
            cancellationToken: TestCancellationToken
        );
        await call.RequestStream.WriteAsync(new ExecuteRequest { Items = { item } }, TestCancellationToken);
        Assert.True(await call.ResponseStream.MoveNext(TestCancellationToken));
        return Assert.Single(call.ResponseStream.Current.Items);
    }
}
