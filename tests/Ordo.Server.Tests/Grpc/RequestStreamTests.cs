using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Features;
using Ordo.Server.Operations;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;

namespace Ordo.Server.Tests.Grpc;

/// <summary>The small requests of a frame share log entries, but otherwise stay independent.</summary>
public sealed class RequestStreamTests : IAsyncLifetime
{
    private readonly SingleMemberFixture _member = new();

    public ValueTask InitializeAsync() => _member.InitializeAsync();

    public ValueTask DisposeAsync() => _member.DisposeAsync();

    [Fact]
    public async Task A_frame_of_256_requests_takes_four_log_entries()
    {
        var before = await GetAppliedIndexAsync();

        var replies = await ExecuteAsync(Enumerable.Repeat(Next("a"), 256));

        Assert.Equal(Enumerable.Range(1, 256), replies.Select(reply => (int)reply.Next.First));
        Assert.Equal(before + 4, await GetAppliedIndexAsync());
    }

    [Fact]
    public async Task Large_requests_get_their_own_entries_and_keep_their_order()
    {
        var (small, large) = (Publish(bytes: 1), Publish(bytes: 2000));
        var before = await GetAppliedIndexAsync();

        var replies = await ExecuteAsync([small, small, large, large, small, small, large, small]);

        Assert.Equal(Enumerable.Range(1, 8), replies.Select(reply => (int)reply.Publish.First));
        Assert.Equal(before + 6, await GetAppliedIndexAsync());
    }

    [Fact]
    public async Task Traced_requests_share_an_entry_and_each_gets_its_own_span()
    {
        var traceId = ActivityTraceId.CreateRandom();
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Ordo",
            Sample = (ref options) =>
                options.Parent.TraceId == traceId ? ActivitySamplingResult.AllData : ActivitySamplingResult.None,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        RequestItem[] items = [Next("a"), Next("a"), Next("missing"), Next("a"), Publish(bytes: 1)];
        items[2].Next.MustExist = true;
        foreach (var index in (int[])[1, 2, 3, 4])
        {
            var flags = index == 3 ? "00" : "01";
            items[index].TraceParent = $"00-{traceId}-{index:x16}-{flags}";
        }

        var before = await GetAppliedIndexAsync();

        await ExecuteAsync(items);

        Assert.Equal(before + 1, await GetAppliedIndexAsync());
        Assert.Equal(
            [
                ($"{1:x16}", "ordo.next", ActivityStatusCode.Unset),
                ($"{2:x16}", "ordo.next", ActivityStatusCode.Error),
                ($"{4:x16}", "ordo.publish", ActivityStatusCode.Unset),
            ],
            spans
                .Where(span => span.TraceId == traceId)
                .Select(span => ($"{span.ParentSpanId}", span.OperationName, span.Status))
        );
    }

    [Fact]
    public async Task Invalid_request_does_not_divide_the_batch_of_its_neighbors()
    {
        var before = await GetAppliedIndexAsync();

        var replies = await ExecuteAsync([Next("a"), Next("a b"), Next("a")]);

        Assert.Equal(["1", "invalid", "2"], replies.Select(reply => reply.Problem?.Code ?? $"{reply.Next.First}"));
        Assert.Equal(before + 1, await GetAppliedIndexAsync());
    }

    /// <param name="pattern">A plus is a valid request, and a minus is one with an empty key.</param>
    [Theory]
    [InlineData("++-+", "1 2 invalid 3", 1)]
    [InlineData("-+-", "invalid 1 invalid", 1)]
    [InlineData("--", "invalid invalid", 0)]
    public async Task Invalid_request_of_a_group_fails_alone_also_in_a_retry(
        string pattern,
        string results,
        int entries
    )
    {
        var session = (ulong)(await _member.Api.SendAsync("POST", "/v1/sessions", "{}")).BodyJson["id"]!;
        var group = KeyedGroup(pattern);
        var alone = await ExecuteAsync([new() { Next = group.NextGroup.Requests[pattern.IndexOf('-')] }]);
        var before = await GetAppliedIndexAsync();

        var reply = Assert.Single(await ExecuteAsync([group], sessionId: session));

        var parts = reply.NextGroup.Results;
        Assert.Equal(results, string.Join(' ', parts.Select(part => part.Problem?.Code ?? $"{part.Next.Last}")));
        Assert.Equal(alone[0].Problem, parts[pattern.IndexOf('-')].Problem);
        Assert.Equal(before + entries, await GetAppliedIndexAsync());
        Assert.Equal([reply], await ExecuteAsync([group], sessionId: session));
    }

    [Theory]
    [InlineData("+-")]
    [InlineData("+-+")]
    public async Task Lost_session_fails_the_whole_group_although_a_request_is_invalid(string pattern)
    {
        var replies = await ExecuteAsync([KeyedGroup(pattern)], sessionId: 12345);

        Assert.Equal("session-not-found", replies[0].Problem.Code);
    }

    [Fact]
    public async Task Malformed_group_is_rejected_as_a_whole_before_it_reaches_the_log()
    {
        RequestItem[] groups = [KeyedGroup("-"), KeyedGroup("+-"), KeyedGroup("+-"), KeyedGroup("+-")];
        groups[1].NextGroup.Requests[0].Count = 2;
        groups[2].NextGroup.Requests[0].Name = "b";
        groups[3].NextGroup.Requests[0].ClearIdempotencyKey();
        var before = await GetAppliedIndexAsync();

        var replies = await ExecuteAsync(groups);

        Assert.Equal(Enumerable.Repeat("invalid", groups.Length), replies.Select(reply => reply.Problem?.Code));
        Assert.Equal(before, await GetAppliedIndexAsync());
    }

    [Fact]
    public async Task Unary_call_has_a_result_for_each_request_of_a_group()
    {
        using var channel = _member.CreateGrpcChannel();
        var group = KeyedGroup("+++").NextGroup;
        group.Name = "a";

        var reply = await new SessionService.SessionServiceClient(channel).NextGroupAsync(
            group,
            cancellationToken: TestContext.Current.CancellationToken
        );

        Assert.Equal([1L, 2L, 3L], reply.Results.Select(result => result.Next.First));
    }

    [Fact]
    public async Task Group_with_a_field_of_the_unary_call_is_rejected()
    {
        RequestItem[] groups = [KeyedGroup("++"), KeyedGroup("++")];
        groups[0].NextGroup.Name = "b";
        groups[1].NextGroup.Session = new();

        var replies = await ExecuteAsync(groups);

        Assert.Equal(["invalid", "invalid"], replies.Select(reply => reply.Problem?.Code));
    }

    [Fact]
    public async Task Invalid_and_forbidden_requests_do_not_affect_their_neighbors()
    {
        var admin = await CreateUserAndGetAuthHeaderAsync(_member.Api, "root", "admin");
        var (header, credential) = await CreateUserAndGetAuthHeaderAsync(_member.Api, "app", "write", admin);
        var update = await _member.Api.PatchAsync("/v1/users/app", """{"permissions":{"write":["a"]}}""", admin);
        Assert.Equal(HttpStatusCode.OK, update.Status);
        string[] names = ["a", "a b", "a", "b", "a", "b", "a"];

        var replies = await ExecuteAsync(names.Select(Next), [new(header, credential)]);

        Assert.Equal(
            ["1", "invalid", "2", "forbidden", "3", "forbidden", "4"],
            replies.Select(reply => reply.Problem?.Code ?? $"{reply.Next.First}")
        );
    }

    [Fact]
    public async Task Group_cannot_reach_a_sequence_that_its_sender_may_not_use()
    {
        var admin = await CreateUserAndGetAuthHeaderAsync(_member.Api, "root", "admin");
        var (header, credential) = await CreateUserAndGetAuthHeaderAsync(_member.Api, "app", "write", admin);
        await _member.Api.PatchAsync("/v1/users/app", """{"permissions":{"write":["a"]}}""", admin);
        string[][] groups =
        [
            ["a", "b"],
            ["b", "a"],
            [],
            ["a"],
            ["a", "a"],
        ];

        var replies = await ExecuteAsync(
            groups.Select(names => new RequestItem
            {
                NextGroup = new() { Requests = { names.Select(name => new NextRequest { Name = name }) } },
            }),
            [new(header, credential)]
        );

        Assert.Equal(
            ["invalid", "forbidden", "forbidden", "invalid", "2"],
            replies.Select(reply => reply.Problem?.Code ?? $"{reply.NextGroup.Results.Single().Next.Last}")
        );
    }

    [Fact]
    public async Task Low_disk_space_rejects_messages_but_not_their_neighbors()
    {
        await TestCluster.ReportLowDiskSpaceAsync(_member.Server);

        var replies = await ExecuteAsync([Next("a"), Publish(bytes: 1), Next("a"), Next("a"), Publish(bytes: 1)]);

        Assert.Equal(
            ["1", "disk-space-low", "2", "3", "disk-space-low"],
            replies.Select(reply => reply.Problem?.Code ?? $"{reply.Next?.First}")
        );
        var cluster = (await _member.Api.GetAsync("/v1/cluster")).BodyText;
        Assert.Contains("degraded", cluster, StringComparison.Ordinal);
        Assert.Contains("Member 1 is low on disk space", cluster, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Metrics_count_each_request_of_a_batch_with_its_own_outcome()
    {
        var missing = Next("missing");
        missing.Next.MustExist = true;
        await _member.Api.GetAsync("/metrics");

        await ExecuteAsync([Next("a"), missing, Publish(bytes: 1), Next("a")]);

        const string Name = "ordo_request_duration_seconds_count";
        var lines = (await _member.Api.GetAsync("/metrics")).BodyText.Split('\n');
        Assert.Contains(Name + """{operation="next"} 2""", lines);
        Assert.Contains(Name + """{operation="publish"} 1""", lines);
        Assert.Contains(Name + """{error_type="rejected",operation="next"} 1""", lines);
    }

    [Fact]
    public async Task Lock_requests_are_validated_like_unary_calls()
    {
        var replies = await ExecuteAsync([
            new() { AcquireLock = new() { Name = "a" } },
            new() { ReleaseLock = new() { Name = "a" } },
        ]);

        Assert.All(replies, reply =>
            Assert.StartsWith("The field 'leaseId'", reply.Problem.Detail, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Grant_for_a_client_that_has_left_is_undone_unless_its_session_stores_it(
        bool hasSession,
        int holders
    )
    {
        var lease = (await _member.Api.SendAsync("POST", "/v1/leases", """{"ttl":"10m"}""")).BodyJson["id"]!;
        var session = (await _member.Api.SendAsync("POST", "/v1/sessions", "{}")).BodyJson["id"]!;
        var acquire = new AcquireLockRequest { Name = "job", LeaseId = (ulong)lease };
        var frame = new ExecuteRequest
        {
            LowestPending = 1,
            Items =
            {
                new RequestItem { RequestNumber = 1, AcquireLock = acquire },
            },
        };
        if (hasSession)
        {
            frame.SessionId = (ulong)session;
        }

        // The event loop is blocked until the client has left, so the grant comes too late for it.
        using var leaving = new CancellationTokenSource();
        var member = _member.Server.MemberHost;
        var blocked = member.ReadAsync(_ => leaving.Token.WaitHandle.WaitOne(), local: true, TimeSpan.FromDays(1));
        var call = new OperationCall(
            new(member, TimeSpan.FromDays(1), CancellationToken.None),
            Caller.System,
            DateTime.MaxValue
        )
        {
            Cancellation = leaving.Token,
        };
        await Task.WhenAny(RequestStream.RunAsync(new OneFrameStream(frame, leaving), call));
        await blocked;

        // The first request is applied after the acquisition, and the second after any command that undoes it.
        await ExecuteAsync([Next("a")]);
        await ExecuteAsync([Next("a")]);
        Assert.Equal(holders, (int)(await _member.Api.GetAsync("/v1/locks/job")).BodyJson["holderCount"]!);
    }

    private static RequestItem Next(string name) => new() { Next = new() { Name = name } };

    private static RequestItem KeyedGroup(string pattern)
    {
        var requests = pattern.Select(
            (sign, index) => new NextRequest { Name = "a", IdempotencyKey = sign == '+' ? $"key-{index}" : "" }
        );
        return new() { NextGroup = new() { Requests = { requests } } };
    }

    private static RequestItem Publish(int bytes) =>
        new()
        {
            Publish = new()
            {
                Name = "t",
                Messages = { new NewMessage { Data = ByteString.CopyFrom(new byte[bytes]) } },
            },
        };

    private async Task<long> GetAppliedIndexAsync() =>
        (long)(await _member.Api.GetAsync("/v1/cluster")).BodyJson["members"]![0]!["appliedIndex"]!;

    /// <summary>Sends the items as one frame, and returns their replies in the same order.</summary>
    private async Task<List<ResponseItem>> ExecuteAsync(
        IEnumerable<RequestItem> items,
        Metadata? headers = null,
        ulong? sessionId = null
    )
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var channel = _member.CreateGrpcChannel();
        using var call = new SessionService.SessionServiceClient(channel).Execute(
            headers,
            cancellationToken: cancellation
        );
        var numbered = items.Select((item, index) => new RequestItem(item) { RequestNumber = (ulong)index + 1 });
        var request = new ExecuteRequest { Items = { numbered } };
        if (sessionId is { } id)
        {
            (request.SessionId, request.LowestPending) = (id, 1);
        }

        await call.RequestStream.WriteAsync(request, cancellation);
        await call.RequestStream.CompleteAsync();
        var frames = await call.ResponseStream.ReadAllAsync(cancellation).ToListAsync(cancellation);
        return [.. frames.SelectMany(frame => frame.Items).OrderBy(reply => reply.RequestNumber)];
    }

    /// <summary>A client that sends one frame, and then cancels its call.</summary>
    private sealed class OneFrameStream(ExecuteRequest frame, CancellationTokenSource leaving)
        : IDuplexStream<ExecuteRequest, ExecuteResponse>
    {
        private bool _hasSent;

        public async ValueTask<ExecuteRequest?> ReadAsync()
        {
            if (!Interlocked.Exchange(ref _hasSent, true))
            {
                return frame;
            }

            await leaving.CancelAsync();
            throw new OperationCanceledException();
        }

        public Task WriteAsync(ExecuteResponse reply, CancellationToken cancellation) => Task.CompletedTask;

        public void CancelPendingRead() { }
    }
}
