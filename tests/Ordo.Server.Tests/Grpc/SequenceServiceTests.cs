using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>Tests the gRPC SequenceService against its definition in proto/ordo/v1.</summary>
public sealed class SequenceServiceTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string SequenceServicePath = "/ordo.v1.SequenceService/";
    private const string SessionServicePath = "/ordo.v1.SessionService/";

    private readonly RawGrpcClient _rawGrpcClient = new(member);

    [Fact]
    public async Task Ids_are_consecutive_and_a_retry_with_the_same_key_replays_them()
    {
        Assert.Equal((1, 1, 1), GetFirstLastAndStep(await CallNextRpcAsync(new NextRequest { Name = "g:a" })));
        var keyed = await CallNextRpcAsync(
            new NextRequest
            {
                Name = "g:a",
                Count = 5,
                IdempotencyKey = "k",
            }
        );
        Assert.Equal((2, 6, 1), GetFirstLastAndStep(keyed));
        Assert.True(keyed.KeyExpiresAt is not null && !keyed.Replayed);
        var retried = await CallNextRpcAsync(
            new NextRequest
            {
                Name = "g:a",
                Count = 5,
                IdempotencyKey = "k",
            }
        );
        Assert.Equal((2, 6, true), (retried.First, retried.Last, retried.Replayed));
        Assert.Equal(
            (2, 6, 1),
            GetFirstLastAndStep(
                await _rawGrpcClient.CallUnaryAsync<NextResponse>(
                    SequenceServicePath + "GetIdempotencyKey",
                    new GetIdempotencyKeyRequest { Name = "g:a", IdempotencyKey = "k" }
                )
            )
        );
        var reused = await _rawGrpcClient.CallAsync(
            SequenceServicePath + "Next",
            new NextRequest { Name = "g:a", IdempotencyKey = "k" }
        );
        Assert.Equal((int)StatusCode.FailedPrecondition, reused.StatusCode);
    }

    [Fact]
    public async Task Repeated_session_request_is_applied_once()
    {
        var session = (
            await _rawGrpcClient.CallUnaryAsync<CreateSessionResponse>(
                SessionServicePath + "CreateSession",
                new CreateSessionRequest()
            )
        ).Id;
        var request = new NextRequest
        {
            Name = "g:s",
            Session = new SessionRequest
            {
                SessionId = session,
                RequestNumber = 1,
                LowestPending = 1,
            },
        };
        var first = await CallNextRpcAsync(request);
        var retried = await CallNextRpcAsync(request);
        Assert.Equal(first, retried);
        await _rawGrpcClient.CallUnaryAsync<Empty>(
            SessionServicePath + "DeleteSession",
            new DeleteSessionRequest { Id = session }
        );
        Assert.Equal(
            (int)StatusCode.FailedPrecondition,
            (await _rawGrpcClient.CallAsync(SequenceServicePath + "Next", request)).StatusCode
        );
        var repeated = await _rawGrpcClient.CallAsync(
            SessionServicePath + "DeleteSession",
            new DeleteSessionRequest { Id = session }
        );
        Assert.Equal(((int)StatusCode.NotFound, "not-found"), (repeated.StatusCode, repeated.ErrorCode));
    }

    public static TheoryData<string, IMessage, StatusCode, string> RejectedRequestTestCases =>
        new()
        {
            {
                "Next",
                new NextRequest { Name = "a b" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Count = 100_001 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Count = uint.MaxValue },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", IdempotencyKey = "a key" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Session = new SessionRequest() },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:nobody", MustExist = true },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "UpdateSequence",
                new UpdateSequenceRequest { Name = "g:x" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "UpdateSequence",
                new UpdateSequenceRequest
                {
                    Name = "g:nobody",
                    KeyRetention = new() { Seconds = 1 },
                },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "CreateSequence",
                new CreateSequenceRequest { Name = "g:x", Start = -1 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "CreateSequence",
                new CreateSequenceRequest { Name = "g:x", Step = -1 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "GetSequence",
                new GetSequenceRequest { Name = "g:nobody" },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "GetSequence",
                new GetSequenceRequest { Name = "g:x", ReadLevel = (ReadLevel)7 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "ListSequences",
                new ListSequencesRequest { Limit = 1001 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "ListSequences",
                new ListSequencesRequest { After = "a b" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "GetIdempotencyKey",
                new GetIdempotencyKeyRequest { Name = "g:nobody", IdempotencyKey = "k" },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Count = 0 },
                StatusCode.InvalidArgument,
                "invalid"
            },
        };

    [Theory]
    [MemberData(nameof(RejectedRequestTestCases), DisableDiscoveryEnumeration = true)]
    public async Task Rejected_request_returns_a_status_an_error_code_and_a_message(
        string method,
        IMessage request,
        StatusCode expected,
        string errorCode
    )
    {
        var result = await _rawGrpcClient.CallAsync(SequenceServicePath + method, request);
        Assert.Equal(((int)expected, errorCode), (result.StatusCode, result.ErrorCode));
        Assert.NotEmpty(result.StatusDetail);
        Assert.Empty(result.ResponseMessages);
    }

    [Fact]
    public async Task Mismatched_create_and_exhaustion_have_distinct_status_codes()
    {
        await _rawGrpcClient.CallUnaryAsync<Sequence>(
            SequenceServicePath + "CreateSequence",
            new CreateSequenceRequest { Name = "g:end", Start = long.MaxValue - 1 }
        );
        Assert.Equal(
            (int)StatusCode.AlreadyExists,
            (
                await _rawGrpcClient.CallAsync(
                    SequenceServicePath + "CreateSequence",
                    new CreateSequenceRequest { Name = "g:end", Start = 1 }
                )
            ).StatusCode
        );
        Assert.Equal(
            (int)StatusCode.OutOfRange,
            (
                await _rawGrpcClient.CallAsync(
                    SequenceServicePath + "Next",
                    new NextRequest { Name = "g:end", Count = 3 }
                )
            ).StatusCode
        );
    }

    [Fact]
    public async Task Stream_responds_to_every_rejected_item_with_a_maximum_length_name()
    {
        var frames = Enumerable
            .Range(0, 100)
            .Select(frame => new ExecuteRequest
            {
                Items =
                {
                    Enumerable
                        .Range(0, 200)
                        .Select(item => new RequestItem
                        {
                            RequestNumber = (ulong)((frame * 200) + item),
                            Next = new() { Name = new string('n', 200), MustExist = true },
                        }),
                },
            });
        var result = await _rawGrpcClient.CallAsync(SessionServicePath + "Execute", [.. frames]);
        var items = result
            .ResponseMessages.SelectMany(message => ExecuteResponse.Parser.ParseFrom(message).Items)
            .ToList();
        Assert.Equal((0, 20_000), (result.StatusCode, items.DistinctBy(item => item.RequestNumber).Count()));
        Assert.All(items, item => Assert.Equal("sequence-not-found", item.Problem.Code));
    }

    [Fact]
    public async Task Stream_of_many_frames_has_no_lost_or_duplicate_items()
    {
        const int FrameCount = 200;
        const int ItemsPerFrame = 100;
        var frames = Enumerable
            .Range(0, FrameCount)
            .Select(frame => new ExecuteRequest
            {
                Items =
                {
                    Enumerable
                        .Range(0, ItemsPerFrame)
                        .Select(item => new RequestItem
                        {
                            RequestNumber = (ulong)((frame * ItemsPerFrame) + item + 1),
                            Next = new() { Name = "g:many" },
                        }),
                },
            });
        var result = await _rawGrpcClient.CallAsync(SessionServicePath + "Execute", [.. frames]);
        var items = result
            .ResponseMessages.SelectMany(message => ExecuteResponse.Parser.ParseFrom(message).Items)
            .ToList();
        Assert.All(items, item => Assert.Equal((long)item.RequestNumber, item.Next.First));
        Assert.Equal(FrameCount * ItemsPerFrame, items.DistinctBy(item => item.RequestNumber).Count());
        Assert.Equal(FrameCount * ItemsPerFrame, items.Count);
    }

    [Fact]
    public async Task GetCluster_returns_the_cluster_id_leader_and_members()
    {
        var cluster = await _rawGrpcClient.CallUnaryAsync<Cluster>(
            "/ordo.v1.ClusterService/GetCluster",
            new GetClusterRequest()
        );
        Assert.Equal((1u, 1u), (cluster.Leader, cluster.Responder));
        Assert.NotEqual(Guid.Empty, Guid.Parse(cluster.Id));
        Assert.Equal(
            (MemberRole.Leader, true, 1u),
            (cluster.Members.Single().Role, cluster.Members.Single().Voter, cluster.Members.Single().Id)
        );
    }

    private Task<NextResponse> CallNextRpcAsync(NextRequest request) =>
        _rawGrpcClient.CallUnaryAsync<NextResponse>(SequenceServicePath + "Next", request);

    private static (long First, long Last, long Step) GetFirstLastAndStep(NextResponse reply) =>
        (reply.First, reply.Last, reply.HasStep ? reply.Step : 1);
}
