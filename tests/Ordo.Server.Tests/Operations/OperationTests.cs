using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Embedded;
using Ordo.Server.Tests.Hosting;
using TopicsClient = Ordo.Protocol.V1.Topics.TopicsClient;

namespace Ordo.Server.Tests.Operations;

public sealed class GrpcOperationTests(SingleMemberFixture member) : OperationTests(member)
{
    protected override CallInvoker CreateInvoker(SingleMemberFixture target)
    {
        var server = (TestServer)target.Services.GetRequiredService<IServer>();
        return GrpcChannel
            .ForAddress(server.BaseAddress, new GrpcChannelOptions { HttpHandler = server.CreateHandler() })
            .CreateCallInvoker();
    }
}

public sealed class InProcessOperationTests(SingleMemberFixture member) : OperationTests(member)
{
    [Fact]
    public async Task A_request_can_be_reused_after_the_write()
    {
        var topics = new TopicsClient(Invoker);
        using var stream = topics.PublishStream(cancellationToken: Cancellation);
        var item = new NextItem { Name = "reused", Message = new NewMessage() };
        var frame = new NextFrame { Items = { item } };
        for (byte number = 1; number <= 100; number++)
        {
            (item.Number, item.Message.Data) = (number, ByteString.CopyFrom(number));
            await stream.RequestStream.WriteAsync(frame, Cancellation);
        }

        await stream.RequestStream.CompleteAsync();
        var replies = await stream.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        Assert.Equal(100, replies.SelectMany(reply => reply.Items).Count(reply => reply.First == (long)reply.Number));
        var page = await topics.ReadAsync(
            new ReadMessagesRequest { Topic = "reused" },
            cancellationToken: Cancellation
        );
        Assert.Equal(Enumerable.Range(1, 100), page.Messages.Select(message => (int)message.Data[0]));
    }

    [Fact]
    public async Task Streams_end_as_unavailable_when_the_member_stops()
    {
        using var stopping = new CancellationTokenSource();
        var topics = new TopicsClient(
            new InProcessCallInvoker(Member.Server.MemberHost, Eventually.DefaultTimeout, stopping.Token)
        );
        using var requests = topics.PublishStream(cancellationToken: Cancellation);
        using var messages = topics.Subscribe(
            new SubscribeRequest { Topic = "never", WaitForTopic = true },
            cancellationToken: Cancellation
        );
        await stopping.CancelAsync();
        await AssertFailsAsync(StatusCode.Unavailable, "unavailable", requests.ResponseStream.MoveNext(Cancellation));
        await AssertFailsAsync(StatusCode.Unavailable, "unavailable", messages.ResponseStream.MoveNext(Cancellation));
        await AssertFailsAsync(
            StatusCode.Unavailable,
            "unavailable",
            requests.RequestStream.WriteAsync(new NextFrame(), Cancellation)
        );
    }

    [Fact]
    public async Task A_stopping_stream_ends_even_if_the_client_keeps_sending()
    {
        using var stopping = new CancellationTokenSource();
        var topics = new TopicsClient(
            new InProcessCallInvoker(Member.Server.MemberHost, Eventually.DefaultTimeout, stopping.Token)
        );
        using var stream = topics.PublishStream(cancellationToken: Cancellation);
        var invalidItems = new NextFrame { Items = { Enumerable.Repeat(new NextItem(), 1024) } };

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
        using var call = new TopicsClient(Invoker).Subscribe(
            new SubscribeRequest
            {
                Topic = "never",
                WaitForTopic = true,
                Level = ReadLevel.Local,
            },
            deadline: DateTime.UtcNow.AddMilliseconds(200),
            cancellationToken: Cancellation
        );
        await Member.Clock.SkipUntilAsync(
            AssertFailsAsync(StatusCode.DeadlineExceeded, reason: null, call.ResponseStream.MoveNext(Cancellation))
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

    private static CallOptions Options => new(cancellationToken: Cancellation);

    [Theory]
    [InlineData("job")]
    [InlineData("job=1", "job=1")]
    public async Task Malformed_or_repeated_fence_metadata_is_rejected(params string[] values)
    {
        Metadata headers = [.. values.Select(value => new Metadata.Entry("ordo-fence", value))];
        using var call = new TopicsClient(Invoker).SetAsync(
            new SetTopicRequest { Name = "fenced" },
            headers,
            cancellationToken: Cancellation
        );
        var failure = await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync);
        Assert.Equal(StatusCode.InvalidArgument, failure.StatusCode);
        Assert.Contains("fence", failure.Status.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_request_stream_rejects_fence_metadata()
    {
        using var stream = new TopicsClient(Invoker).PublishStream(
            new Metadata { { "ordo-fence", "job=1" } },
            cancellationToken: Cancellation
        );
        var failure = await Assert.ThrowsAsync<RpcException>(() =>
            stream.ResponseStream.MoveNext(Cancellation).WaitAsync(Eventually.DefaultTimeout, Cancellation)
        );
        Assert.Equal(StatusCode.InvalidArgument, failure.StatusCode);
    }

    [Fact]
    public async Task A_stream_item_with_a_malformed_fence_is_rejected()
    {
        using var stream = new TopicsClient(Invoker).PublishStream(cancellationToken: Cancellation);
        var item = new NextItem { Name = "fenced", Fence = "job" };
        await stream.RequestStream.WriteAsync(new NextFrame { Items = { item } }, Cancellation);
        Assert.True(await stream.ResponseStream.MoveNext(Cancellation));
        Assert.Equal((int)StatusCode.InvalidArgument, Assert.Single(stream.ResponseStream.Current.Items).Code);
    }

    [Fact]
    public async Task A_register_can_be_read_changed_closed_and_archived()
    {
        var registers = new Protocol.V1.Registers.RegistersClient(Invoker);
        var created = await registers.CreateAsync(
            new CreateRegisterRequest
            {
                Name = "inv",
                Format = "A-{yyyy}-{id}",
                Period = "year",
                Start = 1,
            },
            Options
        );
        Assert.Equal("year", created.Register.Period);
        var issue = new IssueRequest
        {
            Name = "inv",
            Key = "k",
            Issue = new Issue { Date = "2026-03-01", Count = 600 },
        };
        await registers.IssueAsync(issue, Options);
        Assert.Equal(
            2,
            (
                await registers.VoidAsync(
                    new VoidRequest
                    {
                        Name = "inv",
                        Number = "A-2026-2",
                        Reason = "typo",
                    },
                    Options
                )
            ).Id
        );
        var key = await new Sequences.SequencesClient(Invoker).DescribeKeyAsync(
            new GetKeyRequest { Name = "inv", Key = "k" },
            Options
        );
        Assert.Equal((true, 600), (key.Voided, key.Ids.Last));

        var pages = await ReadAllAsync(registers.ReadLines(new ReadLinesRequest { Name = "inv" }, Options));
        var lines = pages.SelectMany(page => page.Lines).ToList();
        Assert.Equal((2, 600), (pages.Count, lines.Count));
        Assert.Equal("typo", Assert.Single(lines, line => line.HasVoidReason).VoidReason);

        var changed = await registers.SetFormatAsync(
            new SetFormatRequest { Name = "inv", Format = "B-{yyyy}-{id}" },
            Options
        );
        Assert.Equal(
            ("2027", "A-2026-600"),
            (changed.Register.Formats[1].FromPeriod, changed.Register.Periods[0].LastText)
        );
        await registers.ClosePeriodAsync(new ClosePeriodRequest { Name = "inv", Period = "2026" }, Options);
        issue.Key = "";
        await AssertFailsAsync(
            StatusCode.FailedPrecondition,
            "period-closed",
            registers.IssueAsync(issue, Options).ResponseAsync
        );
        var archive = new ArchiveRequest { Name = "inv", Position = pages[0].Position };
        Assert.Equal(600, (await registers.ArchiveAsync(archive, Options)).Removed);
    }

    [Fact]
    public async Task A_consumer_continues_after_its_acknowledged_messages()
    {
        var consumers = new Consumers.ConsumersClient(Invoker);
        await PublishAsync(new TopicsClient(Invoker), "jobs", count: 3);
        var fetch = new FetchRequest
        {
            Topic = "jobs",
            Consumer = "c",
            Limit = 2,
        };
        await AssertFailsAsync(
            StatusCode.NotFound,
            "consumer-not-found",
            consumers.FetchAsync(fetch, Options).ResponseAsync
        );
        await consumers.CreateAsync(new() { Topic = "jobs", Consumer = "c" }, Options);
        var first = await consumers.FetchAsync(fetch, Options);

        await consumers.AcknowledgeAsync(
            new()
            {
                Topic = "jobs",
                Consumer = "c",
                AckId = first.AckId,
            },
            Options
        );

        Assert.Equal(3, Assert.Single((await consumers.FetchAsync(fetch, Options)).Deliveries).Message.Offset);
    }

    [Fact]
    public async Task A_subscription_confirms_its_start_and_can_be_canceled()
    {
        var topics = new TopicsClient(Invoker);
        await PublishAsync(topics, "live", count: 1);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        using var call = topics.Subscribe(
            new SubscribeRequest
            {
                Topic = "live",
                Start = new() { Offset = 2 },
                ConfirmStart = true,
            },
            cancellationToken: cancellation.Token
        );
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        Assert.Equal((0, 2), (call.ResponseStream.Current.Messages.Count, call.ResponseStream.Current.Next));
        var poll = topics.ReadAsync(
            new ReadMessagesRequest
            {
                Topic = "live",
                Start = new() { Offset = 2 },
                WaitMs = 60_000,
            },
            Options
        );
        await PublishAsync(topics, "live", count: 1);
        Assert.Single((await poll).Messages);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        await cancellation.CancelAsync();
        await AssertFailsAsync(StatusCode.Cancelled, reason: null, call.ResponseStream.MoveNext(Cancellation));
    }

    [Fact]
    public async Task Updating_one_limit_keeps_the_others_and_a_trimmed_read_says_where_to_resume()
    {
        var topics = new TopicsClient(Invoker);
        await topics.SetAsync(
            new SetTopicRequest
            {
                Name = "short",
                Retention = new TopicRetention { MaxBytes = 1_000_000 },
            },
            Options
        );
        await PublishAsync(topics, "short", count: 3);
        var topic = await topics.UpdateRetentionAsync(
            new UpdateRetentionRequest { Name = "short", MaxMessages = 1 },
            Options
        );
        Assert.Equal(new TopicRetention { MaxMessages = 1, MaxBytes = 1_000_000 }, topic.Retention);
        var failure = await AssertFailsAsync(
            StatusCode.OutOfRange,
            "offset-out-of-range",
            topics
                .ReadAsync(
                    new ReadMessagesRequest
                    {
                        Topic = "short",
                        Start = new() { Offset = 1 },
                    },
                    Options
                )
                .ResponseAsync
        );
        Assert.Equal(
            ("3", $"{topic.Id}"),
            (failure.Trailers.GetValue("ordo-next"), failure.Trailers.GetValue("ordo-topic"))
        );
    }

    [Fact]
    public async Task A_retried_update_succeeds_after_another_update_and_after_a_removal()
    {
        var topics = new TopicsClient(Invoker);
        await PublishAsync(topics, "retried", count: 1);
        var session = await new Sequences.SequencesClient(Invoker).OpenSessionAsync(new OpenSessionRequest(), Options);
        var update = new UpdateRetentionRequest
        {
            Name = "retried",
            MaxMessages = 5,
            Session = new SessionRequest
            {
                SessionId = session.SessionId,
                Number = 1,
                LowestPending = 1,
            },
        };
        await topics.UpdateRetentionAsync(update, Options);
        await topics.UpdateRetentionAsync(new UpdateRetentionRequest { Name = "retried", MaxBytes = 900 }, Options);

        var topic = await topics.UpdateRetentionAsync(update, Options);
        Assert.Equal(new TopicRetention { MaxMessages = 5, MaxBytes = 900 }, topic.Retention);

        await topics.RemoveAsync(new RemoveRequest { Name = "retried" }, Options);
        var removed = await topics.UpdateRetentionAsync(update, Options);
        Assert.Equal(("retried", 0UL), (removed.Name, removed.Id));
    }

    [Fact]
    public async Task A_subscription_that_waits_for_its_topic_starts_at_the_first_message()
    {
        var topics = new TopicsClient(Invoker);
        var request = new SubscribeRequest
        {
            Topic = "awaited",
            Start = new() { Last = 0 },
            WaitForTopic = true,
            ConfirmStart = true,
        };
        using var call = topics.Subscribe(request, Options);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));
        await PublishAsync(topics, "awaited", count: 1);
        Assert.True(await call.ResponseStream.MoveNext(Cancellation));

        Assert.Equal(1, Assert.Single(call.ResponseStream.Current.Messages).Offset);
    }

    [Fact]
    public async Task Errors_do_not_repeat_oversized_input()
    {
        var text = new string('x', 70_000);
        var request = new CreateRegisterRequest
        {
            Name = "oversized",
            Format = "{yyyy}-{id}",
            Period = "year",
            PeriodStartIds = { [text] = 1 },
        };
        var failure = await AssertFailsAsync(
            StatusCode.InvalidArgument,
            "invalid",
            new Protocol.V1.Registers.RegistersClient(Invoker).CreateAsync(request, Options).ResponseAsync
        );
        Assert.Equal("Invalid period. Use a name such as 2026.", failure.Status.Detail);
        var denial = Caller.CreateForbiddenError("The user", StateMachine.Permission.Read, text);
        Assert.InRange(denial.Message.Length, 1, 500);
    }

    [Fact]
    public async Task A_checkpoint_can_be_downloaded_once_it_is_saved()
    {
        var topics = new TopicsClient(Invoker);
        await PublishAsync(topics, "state", count: 1);
        await AssertFailsAsync(
            StatusCode.NotFound,
            "not-found",
            topics.LoadCheckpointAsync(new LoadCheckpointRequest { Topic = "state" }, Options).ResponseAsync
        );
        for (var part = 0u; part < 2; part++)
        {
            await topics.SaveCheckpointAsync(
                new SaveCheckpointRequest
                {
                    Topic = "state",
                    Part = part,
                    Data = ByteString.CopyFromUtf8($"p{part}"),
                },
                Options
            );
        }

        await topics.SaveCheckpointAsync(
            new SaveCheckpointRequest
            {
                Topic = "state",
                Part = 2,
                Offset = 1,
            },
            Options
        );
        var parts = await ReadAllAsync(topics.DownloadCheckpoint(new GetTopicRequest { Name = "state" }, Options));
        Assert.Equal([("p0", 4L), ("p1", 4L)], parts.Select(part => (part.Data.ToStringUtf8(), part.TotalBytes)));
    }

    [Fact]
    public async Task Default_requests_resume_nothing()
    {
        var sequences = new Sequences.SequencesClient(Invoker);
        Task[] calls =
        [
            sequences.ResumeAsync(new() { Name = "a" }, Options).ResponseAsync,
            sequences.ResumeAsync(new() { Name = "a", NoNumbers = false }, Options).ResponseAsync,
            sequences.ResumeAsync(new() { Name = "a", UsedNumbers = new() }, Options).ResponseAsync,
            sequences.ResumeAsync(new() { NoNumbers = true }, Options).ResponseAsync,
            new Protocol.V1.Cluster.ClusterClient(Invoker).ResumeNewNamesAsync(new(), Options).ResponseAsync,
        ];
        foreach (var call in calls)
        {
            await AssertFailsAsync(StatusCode.InvalidArgument, "invalid", call);
        }
    }

    [Fact]
    public async Task The_cluster_reports_its_version_and_quotas_and_streams_a_backup()
    {
        var cluster = new Protocol.V1.Cluster.ClusterClient(Invoker);
        await new Sequences.SequencesClient(Invoker).NextAsync(new NextRequest { Name = "in-the-backup" }, Options);
        Assert.NotEmpty(Assert.Single((await cluster.DescribeAsync(new DescribeRequest(), Options)).Members).Version);
        Assert.Contains((await cluster.ListQuotasAsync(new ListQuotasRequest(), Options)).Quotas, quota =>
            quota is { Resource: "sequences", Count: > 0 }
        );

        var backup = (await ReadAllAsync(cluster.Backup(new BackupRequest(), Options)))
            .SelectMany(chunk => chunk.Data)
            .ToArray();
        Assert.True(backup.AsSpan().IndexOf("in-the-backup"u8) > 0);
    }

    [Fact]
    public async Task Users_can_be_granted_listed_and_revoked()
    {
        await using var secured = new SingleMemberFixture();
        await secured.InitializeAsync();
        var access = new AccessControl.AccessControlClient(CreateInvoker(secured));
        var asAdmin = Options.WithHeaders(new Metadata { { "authorization", "Bearer secret" } });
        var grant = new GrantRequest
        {
            Name = "root",
            TokenSha256 = ByteString.CopyFrom(Authenticator.HashToken("secret")),
            Grants = new Grants { Admin = { "" } },
        };
        await access.GrantAsync(grant, asAdmin);

        var app = await access.GrantAsync(
            new GrantRequest
            {
                Name = "app",
                Grants = new Grants { Write = { "app." } },
            },
            asAdmin
        );
        Assert.Equal((false, 100u, "app."), (app.HasToken, app.QuotaPercent, Assert.Single(app.Grants.Write)));
        Assert.Contains(app, (await access.ListUsersAsync(new ListUsersRequest(), asAdmin)).Users);
        await AssertFailsAsync(
            StatusCode.InvalidArgument,
            "invalid",
            access.GrantAsync(new GrantRequest { Name = "app" }, asAdmin).ResponseAsync
        );
        await access.RevokeAsync(new RevokeRequest { Name = "app" }, asAdmin);
        await AssertFailsAsync(
            StatusCode.NotFound,
            "not-found",
            access.RevokeAsync(new RevokeRequest { Name = "app" }, asAdmin).ResponseAsync
        );
        await AssertFailsAsync(
            StatusCode.FailedPrecondition,
            "rejected",
            access.RevokeAsync(new RevokeRequest { Name = "root" }, asAdmin).ResponseAsync
        );
    }

    [Fact]
    public async Task Publishing_checks_the_expected_offset_in_unary_calls_and_streams()
    {
        var topics = new TopicsClient(Invoker);
        var request = new PublishRequest
        {
            Topic = "expected",
            Publication = new Publication { Messages = { new NewMessage() } },
            ExpectOffset = 1,
        };
        Assert.Equal(1, (await topics.PublishAsync(request, Options)).First);
        await AssertFailsAsync(
            StatusCode.FailedPrecondition,
            "offset-mismatch",
            topics.PublishAsync(request, Options).ResponseAsync
        );
        request.ExpectOffset = 0;
        await AssertFailsAsync(
            StatusCode.InvalidArgument,
            "invalid",
            topics.PublishAsync(request, Options).ResponseAsync
        );

        using var stream = topics.PublishStream(Options);
        NextItem[] items =
        [
            new()
            {
                Number = 1,
                Name = "expected",
                Message = new NewMessage(),
                ExpectOffset = 2,
            },
            new()
            {
                Number = 2,
                Name = "expected",
                Message = new NewMessage(),
                ExpectOffset = 2,
            },
            new()
            {
                Number = 3,
                Name = "expected",
                ExpectOffset = 3,
            }, // Item 3 has no message to publish, so it must not set ExpectOffset.
        ];
        await stream.RequestStream.WriteAsync(new NextFrame { Items = { items } }, Cancellation);
        await stream.RequestStream.CompleteAsync();
        var frames = await stream.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        Assert.Equal(
            ["", "offset-mismatch", "invalid"],
            frames.SelectMany(frame => frame.Items).OrderBy(reply => reply.Number).Select(reply => reply.Reason)
        );
    }

    protected abstract CallInvoker CreateInvoker(SingleMemberFixture target);

    protected static async Task<RpcException> AssertFailsAsync(StatusCode status, string? reason, Task call)
    {
        var failure = await Assert.ThrowsAsync<RpcException>(() => call);
        Assert.Equal((status, reason), (failure.StatusCode, failure.Trailers.GetValue("ordo-reason")));
        return failure;
    }

    private static async Task<List<T>> ReadAllAsync<T>(AsyncServerStreamingCall<T> call)
    {
        using (call)
        {
            return await call.ResponseStream.ReadAllAsync(Cancellation).ToListAsync(Cancellation);
        }
    }

    private static async Task PublishAsync(TopicsClient topics, string topic, int count) =>
        await topics.PublishAsync(
            new PublishRequest
            {
                Topic = topic,
                Publication = new Publication { Messages = { Enumerable.Repeat(new NewMessage(), count) } },
            },
            Options
        );
}
