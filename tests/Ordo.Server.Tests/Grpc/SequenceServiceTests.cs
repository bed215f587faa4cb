using Google.Protobuf;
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

    public static TheoryData<string, IMessage, StatusCode, string> RejectedRequestTestCases =>
        new()
        {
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
                new GetSequenceRequest { Name = "g:x", ReadLevel = (ReadLevel)7 },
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
    public async Task Stream_responds_to_every_rejected_item_with_a_maximum_length_name()
    {
        var items = await StreamAsync(
            new NextRequest { Name = new string('n', 200), MustExist = true },
            frameCount: 100,
            itemsPerFrame: 200
        );
        Assert.Equal(20_000, items.DistinctBy(item => item.RequestNumber).Count());
        Assert.All(items, item => Assert.Equal("sequence-not-found", item.Problem.Code));
    }

    [Fact]
    public async Task Stream_of_many_frames_has_no_lost_or_duplicate_items()
    {
        const int FrameCount = 200;
        const int ItemsPerFrame = 100;
        var items = await StreamAsync(new NextRequest { Name = "g:many" }, FrameCount, ItemsPerFrame);
        Assert.All(items, item => Assert.Equal((long)item.RequestNumber, item.Next.First));
        Assert.Equal(FrameCount * ItemsPerFrame, items.DistinctBy(item => item.RequestNumber).Count());
        Assert.Equal(FrameCount * ItemsPerFrame, items.Count);
    }

    /// <summary>Repeats a request on one stream, with request numbers from 1, and returns all replies.</summary>
    private async Task<List<ResponseItem>> StreamAsync(NextRequest request, int frameCount, int itemsPerFrame)
    {
        var frames = Enumerable
            .Range(1, frameCount * itemsPerFrame)
            .Select(number => new RequestItem { RequestNumber = (ulong)number, Next = request })
            .Chunk(itemsPerFrame)
            .Select(items => new ExecuteRequest { Items = { items } });
        var result = await _rawGrpcClient.CallAsync(SessionServicePath + "Execute", [.. frames]);
        Assert.Equal((int)StatusCode.OK, result.StatusCode);
        return [.. result.ResponseMessages.SelectMany(message => ExecuteResponse.Parser.ParseFrom(message).Items)];
    }
}
