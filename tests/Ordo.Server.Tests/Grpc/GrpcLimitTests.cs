using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>The gRPC API accepts the largest requests that Ordo's clients send, and rejects oversized ones.</summary>
public sealed class GrpcLimitTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string SequencesServicePath = "/ordo.v1.Sequences/";

    private readonly RawGrpcClient _rawGrpcClient = new(member);

    [Theory]
    [InlineData("ordo.v1.Sequences/Next")]
    [InlineData("ordo.v1.Sequences/NextStream")]
    [InlineData("ordo.v1.Cluster/Describe")]
    [InlineData("grpc.health.v1.Health/Check")]
    [InlineData("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")]
    public async Task Rejects_a_message_larger_than_the_maximum_frame_size(string method) =>
        Assert.Equal(
            (int)StatusCode.ResourceExhausted,
            (
                await _rawGrpcClient.CallAsync(
                    $"/{method}",
                    CreatePaddedRequest(RequestStream.MaxRequestFrameBytes + 1)
                )
            ).StatusCode
        );

    [Theory]
    [InlineData("Next")]
    [InlineData("Create")]
    public async Task Malformed_message_returns_InvalidArgument(string method)
    {
        // Field 1 of each request is a string or a message, and these bytes are invalid as either.
        var invalidUtf8 = new BytesValue { Value = ByteString.CopyFrom(0xFF, 0xFE) };
        var result = await _rawGrpcClient.CallAsync(SequencesServicePath + method, invalidUtf8);
        Assert.Equal(((int)StatusCode.InvalidArgument, "invalid"), (result.StatusCode, result.OrdoReasonTrailer));
    }

    [Fact]
    public async Task Unknown_method_returns_Unimplemented() =>
        Assert.Equal(
            (int)StatusCode.Unimplemented,
            (await _rawGrpcClient.CallAsync(SequencesServicePath + "Nothing", new NextRequest())).StatusCode
        );

    [Fact]
    public async Task Accepts_the_largest_frame_that_clients_send()
    {
        var frame = CreateNextRequestFrame(RequestStream.MaxItemsPerRequestFrame, index => new NextItem
        {
            Number = ulong.MaxValue - (ulong)index,
            Name = new string('n', 200),
            Count = uint.MaxValue,
            MustExist = true,
            Key = new string('k', 200),
        });
        Assert.InRange(frame.CalculateSize(), 400 * 1024, RequestStream.MaxRequestFrameBytes);
        var result = await _rawGrpcClient.CallAsync(SequencesServicePath + "NextStream", frame);
        Assert.Equal(
            (0, RequestStream.MaxItemsPerRequestFrame),
            (
                result.StatusCode,
                result.ResponseMessages.Sum(message => NextReplyFrame.Parser.ParseFrom(message).Items.Count)
            )
        );
    }

    [Fact]
    public async Task Rejects_a_frame_with_too_many_items_without_applying_any()
    {
        var result = await _rawGrpcClient.CallAsync(
            SequencesServicePath + "NextStream",
            CreateNextRequestFrame(RequestStream.MaxItemsPerRequestFrame + 1, index => new NextItem
            {
                Number = (ulong)index + 1,
                Name = "limit:items",
            })
        );
        Assert.Equal((int)StatusCode.InvalidArgument, result.StatusCode);
        Assert.Equal("A frame has 1025 items. Send at most 1024 in each NextFrame message.", result.StatusDetail);
        Assert.Equal(
            (int)StatusCode.NotFound,
            (
                await _rawGrpcClient.CallAsync(SequencesServicePath + "Get", new GetRequest { Name = "limit:items" })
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

    private static NextFrame CreateNextRequestFrame(int itemCount, Func<int, NextItem> createItem) =>
        new() { Items = { Enumerable.Range(0, itemCount).Select(createItem) } };
}
