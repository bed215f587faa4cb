using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Features;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>The gRPC API accepts the largest requests that Ordo's clients send, and rejects oversized ones.</summary>
public sealed class GrpcLimitTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string SequenceServicePath = "/ordo.v1.SequenceService/";
    private const string SessionServicePath = "/ordo.v1.SessionService/";

    private readonly RawGrpcClient _rawGrpcClient = new(member);

    [Theory]
    [InlineData("ordo.v1.SequenceService/Next")]
    [InlineData("ordo.v1.SessionService/Execute")]
    [InlineData("ordo.v1.ClusterService/GetCluster")]
    [InlineData("grpc.health.v1.Health/Check")]
    [InlineData("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")]
    public async Task Rejects_a_message_larger_than_the_maximum_frame_size(string method)
    {
        var result = await _rawGrpcClient.CallAsync(
            $"/{method}",
            CreatePaddedRequest(RequestStream.MaxRequestFrameBytes + 1)
        );
        Assert.Equal(((int)StatusCode.InvalidArgument, "invalid"), (result.StatusCode, result.ErrorCode));
        Assert.StartsWith("The message must be at most", result.StatusDetail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Next")]
    [InlineData("CreateSequence")]
    public async Task Malformed_message_returns_InvalidArgument(string method)
    {
        // Field 1 of each request is a string or a message, and these bytes are invalid as either.
        var invalidUtf8 = new BytesValue { Value = ByteString.CopyFrom(0xFF, 0xFE) };
        var result = await _rawGrpcClient.CallAsync(SequenceServicePath + method, invalidUtf8);
        Assert.Equal(((int)StatusCode.InvalidArgument, "invalid"), (result.StatusCode, result.ErrorCode));
    }

    [Fact]
    public async Task Accepts_the_largest_frame_that_clients_send()
    {
        var frame = CreateNextRequestFrame(FramePlanner.MaxItemsPerFrame, index => new RequestItem
        {
            RequestNumber = ulong.MaxValue - (ulong)index,
            Next = new()
            {
                Name = new string('n', 200),
                Count = uint.MaxValue,
                MustExist = true,
                IdempotencyKey = new string('k', 200),
            },
        });
        Assert.InRange(frame.CalculateSize(), 400 * 1024, RequestStream.MaxRequestFrameBytes);
        var result = await _rawGrpcClient.CallAsync(SessionServicePath + "Execute", frame);
        Assert.Equal(
            (0, FramePlanner.MaxItemsPerFrame),
            (
                result.StatusCode,
                result.ResponseMessages.Sum(message => ExecuteResponse.Parser.ParseFrom(message).Items.Count)
            )
        );
    }

    [Fact]
    public async Task Rejects_a_frame_with_too_many_items_without_applying_any()
    {
        var result = await _rawGrpcClient.CallAsync(
            SessionServicePath + "Execute",
            CreateNextRequestFrame(FramePlanner.MaxItemsPerFrame + 1, index => new RequestItem
            {
                RequestNumber = (ulong)index + 1,
                Next = new() { Name = "limit:items" },
            })
        );
        Assert.Equal((int)StatusCode.InvalidArgument, result.StatusCode);
        Assert.Equal("A frame has 1025 items. Send at most 1024 in each ExecuteRequest message.", result.StatusDetail);
        Assert.Equal(
            (int)StatusCode.NotFound,
            (
                await _rawGrpcClient.CallAsync(
                    SequenceServicePath + "GetSequence",
                    new GetSequenceRequest { Name = "limit:items" }
                )
            ).StatusCode
        );
    }

    /// <summary>
    /// Creates a message of an exact size. It contains only an unknown field, so every method can parse it.
    /// </summary>
    private static NextRequest CreatePaddedRequest(int bytes)
    {
        const int Tag = (2000 << 3) | 2;
        var message = new NextRequest();
        var buffer = new MemoryStream();
        using (var output = new CodedOutputStream(buffer, leaveOpen: true))
        {
            output.WriteTag(Tag);
            output.WriteBytes(
                ByteString.CopyFrom(
                    new byte[
                        bytes
                            - CodedOutputStream.ComputeRawVarint32Size(Tag)
                            - CodedOutputStream.ComputeRawVarint32Size((uint)bytes)
                    ]
                )
            );
        }

        message.MergeFrom(buffer.ToArray());
        Assert.Equal(bytes, message.CalculateSize());
        return message;
    }

    private static ExecuteRequest CreateNextRequestFrame(int itemCount, Func<int, RequestItem> createItem) =>
        new() { Items = { Enumerable.Range(0, itemCount).Select(createItem) } };
}
