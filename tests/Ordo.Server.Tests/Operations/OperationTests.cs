using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Embedded;
using Ordo.Server.Tests.Access;
using Ordo.Server.Tests.Hosting;
using static Ordo.Protocol.V1.SequenceService;
using static Ordo.Protocol.V1.SessionService;
using static Ordo.Protocol.V1.TopicService;

namespace Ordo.Server.Tests.Operations;

public sealed class GrpcOperationTests(SingleMemberFixture member) : OperationTests(member)
{
    [Fact]
    public async Task A_backup_that_the_client_stops_reading_times_out()
    {
        await using var source = new SingleMemberFixture();
        await source.InitializeAsync();
        for (var i = 0; i < 10; i++)
        {
            // The backup must be larger than the buffers between the member and the client.
            var response = await source.Api.PublishBatchAsync("/v1/topics/large", new string('x', 600_000));
            response.RawResponse.EnsureSuccessStatusCode();
        }

        using var backup = new ClusterService.ClusterServiceClient(CreateInvoker(source)).Backup(new(), Options);
        Assert.True(await backup.ResponseStream.MoveNext(Cancellation));

        source.Clock.Advance(TimeSpan.FromMinutes(5));

        var failure = await AssertFailsAsync(StatusCode.Unavailable, "unavailable", ReadAllAsync(backup));
        Assert.Contains("less than 30 MB in 5 minutes", failure.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fence_metadata_is_rejected_instead_of_ignored()
    {
        var fenced = Options.WithHeaders(new Metadata { { "ordo-fence", "job=1" } });
        var topics = new TopicServiceClient(Invoker);
        using var creation = topics.CreateTopicAsync(new() { Name = "fenced" }, fenced);
        using var stream = Sessions.Execute(fenced);

        foreach (var call in new Task[] { creation.ResponseAsync, stream.ResponseStream.MoveNext(Cancellation) })
        {
            var failure = await AssertFailsAsync(StatusCode.InvalidArgument, "invalid", call);
            Assert.Contains("'fence'", failure.Status.Detail, StringComparison.Ordinal);
        }

        await AssertFailsAsync(
            StatusCode.NotFound,
            "topic-not-found",
            topics.GetTopicAsync(new() { Name = "fenced" }, Options).ResponseAsync
        );
    }

    [Theory]
    [InlineData(null, StatusCode.Unauthenticated, "unauthenticated")]
    [InlineData("wrong", StatusCode.Unauthenticated, "unauthenticated")]
    [InlineData("token-of-reader", StatusCode.PermissionDenied, "forbidden")]
    public async Task A_denial_has_the_standard_error_details(string? token, StatusCode status, string errorCode)
    {
        await using var secured = new SingleMemberFixture();
        await secured.InitializeAsync();
        var root = await TestUsers.CreateUserAndGetAuthHeaderAsync(secured.Api, "root", "admin");
        await TestUsers.CreateUserAndGetAuthHeaderAsync(secured.Api, "reader", "read", root);
        Metadata headers = token is null ? [] : [new("authorization", $"Bearer {token}")];

        using var call = new SequenceServiceClient(CreateInvoker(secured)).NextAsync(
            new() { Name = "a" },
            Options.WithHeaders(headers)
        );

        await AssertFailsAsync(status, errorCode, call.ResponseAsync);
    }

    protected override CallInvoker CreateInvoker(SingleMemberFixture target) =>
        target.CreateGrpcChannel().CreateCallInvoker();
}

public sealed class InProcessOperationTests(SingleMemberFixture member) : OperationTests(member)
{
    [Fact]
    public async Task A_request_can_be_reused_after_the_write()
    {
        var topics = new TopicServiceClient(Invoker);
        using var stream = Sessions.Execute(cancellationToken: Cancellation);
        var item = new RequestItem
        {
            Publish = new() { Name = "reused", Messages = { new NewMessage() } },
        };
        var frame = new ExecuteRequest { Items = { item } };
        for (byte number = 1; number <= 100; number++)
        {
            (item.RequestNumber, item.Publish.Messages[0].Data) = (number, ByteString.CopyFrom(number));
            await stream.RequestStream.WriteAsync(frame, Cancellation);
        }

        await stream.RequestStream.CompleteAsync();
        var replies = await stream.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        Assert.Equal(
            100,
            replies.SelectMany(reply => reply.Items).Count(reply => reply.Publish.First == (long)reply.RequestNumber)
        );
        var page = await topics.ReadMessagesAsync(
            new ReadMessagesRequest { Name = "reused" },
            cancellationToken: Cancellation
        );
        Assert.Equal(Enumerable.Range(1, 100), page.Messages.Select(message => (int)message.Data[0]));
    }

    [Fact]
    public async Task Streams_end_as_unavailable_when_the_member_stops()
    {
        using var stopping = new CancellationTokenSource();
        var invoker = new InProcessCallInvoker(Member.Server.MemberHost, Eventually.DefaultTimeout, stopping.Token);
        using var requests = new SessionServiceClient(invoker).Execute(cancellationToken: Cancellation);
        using var messages = new TopicServiceClient(invoker).WatchTopic(
            new WatchTopicRequest { Name = "never" },
            cancellationToken: Cancellation
        );
        await stopping.CancelAsync();
        await AssertFailsAsync(StatusCode.Unavailable, "unavailable", requests.ResponseStream.MoveNext(Cancellation));
        await AssertFailsAsync(StatusCode.Unavailable, "unavailable", messages.ResponseStream.MoveNext(Cancellation));
        await AssertFailsAsync(
            StatusCode.Unavailable,
            "unavailable",
            requests.RequestStream.WriteAsync(new ExecuteRequest(), Cancellation)
        );
    }

    [Fact]
    public async Task A_stopping_stream_ends_even_if_the_client_keeps_sending()
    {
        using var stopping = new CancellationTokenSource();
        var invoker = new InProcessCallInvoker(Member.Server.MemberHost, Eventually.DefaultTimeout, stopping.Token);
        using var stream = new SessionServiceClient(invoker).Execute(cancellationToken: Cancellation);
        var invalidItems = new ExecuteRequest { Items = { Enumerable.Repeat(new RequestItem { Next = new() }, 1024) } };

        // The test leaves the replies to the first three frames unread, so the stream stays open during shutdown. The
        // next nine frames hold more items than a stream may have pending. The stopping member must discard those
        // frames without blocking the sender.
        await SendFramesAsync(3);
        await stopping.CancelAsync();
        await SendFramesAsync(9).WaitAsync(Eventually.DefaultTimeout, Cancellation);

        var replies = stream.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation).AsTask();
        await AssertFailsAsync(StatusCode.Unavailable, "unavailable", replies);

        async Task SendFramesAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                await stream.RequestStream.WriteAsync(invalidItems, Cancellation);
            }
        }
    }

    [Fact]
    public async Task A_deadline_ends_a_waiting_call()
    {
        using var call = new TopicServiceClient(Invoker).WatchTopic(
            new WatchTopicRequest { Name = "never", ReadLevel = ReadLevel.Local },
            deadline: DateTime.UtcNow.AddMilliseconds(200),
            cancellationToken: Cancellation
        );
        await Member.Clock.SkipUntilAsync(
            AssertFailsAsync(StatusCode.DeadlineExceeded, errorCode: null, call.ResponseStream.MoveNext(Cancellation))
        );
    }

    protected override CallInvoker CreateInvoker(SingleMemberFixture target) =>
        new InProcessCallInvoker(target.Server.MemberHost, Eventually.DefaultTimeout);
}

/// <summary>Tests that must pass in the same way over gRPC and in process.</summary>
public abstract class OperationTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    protected static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected SingleMemberFixture Member => member;

    protected CallInvoker Invoker => field ??= CreateInvoker(member);

    protected SessionServiceClient Sessions => new(Invoker);

    private SequenceServiceClient Sequences => new(Invoker);

    protected static CallOptions Options => new(cancellationToken: Cancellation);

    [Fact]
    public async Task Each_stream_item_gets_the_result_type_of_its_request()
    {
        var (holder, waiter) = (await CreateLeaseAsync(), await CreateLeaseAsync());
        await Sequences.CreateSequenceAsync(new() { Name = "typed-numbers", Format = "N-{id}" }, Options);

        var results = await ExecuteAsync(
            new()
            {
                Next = new() { Name = "typed", Count = 2 },
            },
            new()
            {
                Next = new() { Name = "typed-numbers", Date = "2026-12-31" },
            },
            new()
            {
                Publish = new() { Name = "typed", Messages = { new NewMessage() } },
            },
            new()
            {
                AcquireLock = new() { Name = "typed", LeaseId = holder },
            },
            new()
            {
                AcquireLock = new()
                {
                    Name = "typed",
                    LeaseId = waiter,
                    Enqueue = true,
                },
            },
            new()
            {
                ReleaseLock = new() { Name = "typed", LeaseId = holder },
            }
        );

        Assert.True(results[0].Next is { Name: "typed", First: 1, Last: 2, HasNumber: false });
        Assert.True(results[1].Next is { Number: "N-1", Numbers: ["N-1"], Date: "2026-12-31" });
        Assert.True(results[2].Publish is { Name: "typed", First: 1, Last: 1 });
        Assert.True(results[3].AcquireLock is { Name: "typed", Token: > 0 });
        Assert.True(results[4].AcquireLock is { HasToken: false });
        Assert.NotNull(results[5].ReleaseLock);
    }

    [Fact]
    public async Task Invalid_stream_items_have_no_effect_and_do_not_end_the_stream()
    {
        const string Name = "invalid-items";
        var lease = await CreateLeaseAsync();
        RequestItem[] invalidItems =
        [
            new()
            {
                Next = new() { Name = Name, Count = 0 },
            },
            new()
            {
                Next = new() { Name = Name, Date = "tomorrow" },
            },
            new()
            {
                Next = new() { Name = Name, IdempotencyKey = "" },
            },
            new()
            {
                Next = new() { Name = Name, Session = new() },
            },
            new()
            {
                Next = new() { Name = Name, Fence = new() },
            },
            new()
            {
                Next = new()
                {
                    Name = Name,
                    Fence = new() { Token = 1 },
                },
            },
            new() { Publish = new() { Name = Name } },
            new()
            {
                Publish = new()
                {
                    Name = Name,
                    Messages = { new NewMessage() },
                    ExpectedOffset = 0,
                },
            },
            new()
            {
                AcquireLock = new()
                {
                    Name = Name,
                    LeaseId = lease,
                    Wait = new() { Seconds = 1 },
                },
            },
            new()
            {
                ReleaseLock = new()
                {
                    Name = Name,
                    LeaseId = lease,
                    Session = new(),
                },
            },
        ];

        var results = await ExecuteAsync([.. invalidItems, new() { Next = new() { Name = Name } }]);

        Assert.All(results[..invalidItems.Length], result => Assert.Equal("invalid", result.Problem?.Code));
        Assert.Equal(1, results[^1].Next.First);
    }

    [Fact]
    public async Task An_item_without_a_request_fails_its_whole_batch()
    {
        var next = new NextRequest { Name = "unknown-item" };

        await AssertFailsAsync(StatusCode.InvalidArgument, "invalid", ExecuteAsync(new() { Next = next }, new()));

        Assert.Equal(1, (await Sequences.NextAsync(next, Options)).First);
    }

    [Fact]
    public Task An_empty_fence_is_rejected_instead_of_ignored() =>
        AssertFailsAsync(
            StatusCode.InvalidArgument,
            "invalid",
            Sequences.NextAsync(new() { Name = "fenced", Fence = new() }, Options).ResponseAsync
        );

    [Fact]
    public async Task A_subscription_confirms_its_start_and_can_be_canceled()
    {
        var topics = new TopicServiceClient(Invoker);
        await PublishAsync(topics, "live", count: 1);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        using var call = topics.WatchTopic(
            new WatchTopicRequest
            {
                Name = "live",
                Start = new() { Offset = 2 },
                ConfirmStart = true,
            },
            cancellationToken: cancellation.Token
        );
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        Assert.Equal((0, 2), (call.ResponseStream.Current.Messages.Count, call.ResponseStream.Current.NextOffset));
        var poll = topics.ReadMessagesAsync(
            new ReadMessagesRequest
            {
                Name = "live",
                Start = new() { Offset = 2 },
                Wait = new() { Seconds = 60 },
            },
            Options
        );
        await PublishAsync(topics, "live", count: 1);
        Assert.Single((await poll).Messages);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        await cancellation.CancelAsync();
        await AssertFailsAsync(StatusCode.Cancelled, errorCode: null, call.ResponseStream.MoveNext(Cancellation));
    }

    [Fact]
    public async Task A_retried_update_succeeds_after_another_update_and_after_a_removal()
    {
        var topics = new TopicServiceClient(Invoker);
        await PublishAsync(topics, "retried", count: 1);
        var session = await Sessions.CreateSessionAsync(new CreateSessionRequest(), Options);
        var update = new UpdateTopicRequest
        {
            Name = "retried",
            Retention = new() { MaxMessages = 5 },
            Session = new SessionRequest
            {
                SessionId = session.Id,
                RequestNumber = 1,
                LowestPending = 1,
            },
        };
        await topics.UpdateTopicAsync(update, Options);
        await topics.UpdateTopicAsync(
            new UpdateTopicRequest
            {
                Name = "retried",
                Retention = new() { MaxBytes = 900 },
            },
            Options
        );

        var topic = await topics.UpdateTopicAsync(update, Options);
        Assert.Equal(new TopicRetention { MaxMessages = 5, MaxBytes = 900 }, topic.Retention);

        await topics.DeleteTopicAsync(new DeleteTopicRequest { Name = "retried" }, Options);
        var removed = await topics.UpdateTopicAsync(update, Options);
        Assert.Equal(("retried", 0UL), (removed.Name, removed.Id));
    }

    [Fact]
    public async Task A_subscription_that_waits_for_its_topic_starts_at_the_first_message()
    {
        var topics = new TopicServiceClient(Invoker);
        var request = new WatchTopicRequest
        {
            Name = "awaited",
            Start = new() { Last = 0 },
            ConfirmStart = true,
        };
        using var call = topics.WatchTopic(request, Options);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        await PublishAsync(topics, "awaited", count: 1);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));

        Assert.Equal(1, Assert.Single(call.ResponseStream.Current.Messages).Offset);
    }

    [Fact]
    public async Task Errors_do_not_repeat_oversized_input()
    {
        var text = new string('x', 70_000);
        var request = new CreateSequenceRequest
        {
            Name = "oversized",
            Format = "{yyyy}-{id}",
            Period = NumberPeriod.Year,
            PeriodStartIds = { [text] = 1 },
        };
        var failure = await AssertFailsAsync(
            StatusCode.InvalidArgument,
            "invalid",
            Sequences.CreateSequenceAsync(request, Options).ResponseAsync
        );
        Assert.Equal("Invalid period. Use a name such as 2026.", failure.Status.Detail);
        var denial = AccessErrors.Forbidden("The user", StateMachine.Permission.Read, text);
        Assert.InRange(denial.Message.Length, 1, 500);
    }

    protected abstract CallInvoker CreateInvoker(SingleMemberFixture target);

    protected static async Task<RpcException> AssertFailsAsync(StatusCode status, string? errorCode, Task call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((status, errorCode), (failure.StatusCode, failure.Trailers.GetValue("ordo-error-code")));
        if (errorCode is not null)
        {
            var details = failure.GetRpcStatus();
            Assert.NotNull(details);
            Assert.Equal(((int)status, failure.Status.Detail), (details.Code, details.Message));
            var info = details.GetDetail<Google.Rpc.ErrorInfo>();
            Assert.Equal(("ordo", errorCode.Replace('-', '_').ToUpperInvariant()), (info.Domain, info.Reason));
            Assert.Equal(errorCode, details.GetDetail<Problem>().Code);
        }

        return failure;
    }

    /// <summary>Sends the items as one batch, and returns their results in the same order.</summary>
    private async Task<List<ResponseItem>> ExecuteAsync(params RequestItem[] items)
    {
        var numbered = items.Select((item, index) => new RequestItem(item) { RequestNumber = (ulong)index + 1 });
        using var stream = Sessions.Execute(Options);
        await stream.RequestStream.WriteAsync(new ExecuteRequest { Items = { numbered } }, Cancellation);
        await stream.RequestStream.CompleteAsync();
        var batches = await stream.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        return [.. batches.SelectMany(batch => batch.Items).OrderBy(result => result.RequestNumber)];
    }

    private async Task<ulong> CreateLeaseAsync()
    {
        var leases = new LeaseService.LeaseServiceClient(Invoker);
        return (await leases.CreateLeaseAsync(new() { Ttl = new() { Seconds = 3600 } }, Options)).Id;
    }

    protected static async Task<List<T>> ReadAllAsync<T>(AsyncServerStreamingCall<T> call)
    {
        using (call)
        {
            return await call.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        }
    }

    private static async Task PublishAsync(TopicServiceClient topics, string topic, int count) =>
        await topics.PublishAsync(
            new PublishRequest { Name = topic, Messages = { Enumerable.Repeat(new NewMessage(), count) } },
            Options
        );
}
