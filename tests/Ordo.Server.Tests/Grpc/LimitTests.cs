using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Grpc;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Grpc;

/// <summary>How much the gRPC face takes from anybody: what our own clients send at most, and not much more.</summary>
public sealed class LimitTests(OneMember member) : IClassFixture<OneMember>
{
    private const string Service = "/ordo.v1.Sequences/";

    private readonly Caller _caller = new(member);

    [Theory]
    [InlineData("ordo.v1.Sequences/Next")]
    [InlineData("ordo.v1.Sequences/NextStream")]
    [InlineData("ordo.v1.Cluster/Describe")]
    [InlineData("grpc.health.v1.Health/Check")]
    [InlineData("grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")]
    public async Task A_message_longer_than_the_longest_frame_is_refused(string method) =>
        Assert.Equal(
            (int)StatusCode.ResourceExhausted,
            (await _caller.CallAsync($"/{method}", Padded(NextStream.MaxFrameBytes + 1))).Code
        );

    [Theory]
    [InlineData("Next")]
    [InlineData("Create")]
    public async Task A_message_that_is_none_is_invalid_and_so_not_done(string method)
    {
        var noText = new BytesValue { Value = ByteString.CopyFrom(0xFF, 0xFE) }; // Where a text or a message stands.
        var ended = await _caller.CallAsync(Service + method, noText);
        Assert.Equal(((int)StatusCode.InvalidArgument, "invalid"), (ended.Code, ended.Reason));
    }

    [Fact]
    public async Task A_method_that_is_not_there_is_unimplemented() =>
        Assert.Equal(
            (int)StatusCode.Unimplemented,
            (await _caller.CallAsync(Service + "Nothing", new NextRequest())).Code
        );

    [Fact]
    public async Task The_longest_frame_that_clients_send_is_taken()
    {
        var frame = FrameOf(NextStream.MaxFrameItems, index => new NextItem
        {
            Number = ulong.MaxValue - (ulong)index,
            Name = new string('n', 200),
            Count = uint.MaxValue,
            MustExist = true,
            Key = new string('k', 200),
        });
        Assert.InRange(frame.CalculateSize(), 400 * 1024, NextStream.MaxFrameBytes);
        var ended = await _caller.CallAsync(Service + "NextStream", frame);
        Assert.Equal(
            (0, NextStream.MaxFrameItems),
            (ended.Code, ended.Messages.Sum(message => NextReplyFrame.Parser.ParseFrom(message).Items.Count))
        );
    }

    [Fact]
    public async Task A_frame_of_more_items_is_invalid_and_none_of_them_is_done()
    {
        var ended = await _caller.CallAsync(
            Service + "NextStream",
            FrameOf(NextStream.MaxFrameItems + 1, index => new NextItem
            {
                Number = (ulong)index + 1,
                Name = "limit:items",
            })
        );
        Assert.Equal((int)StatusCode.InvalidArgument, ended.Code);
        Assert.Equal("A frame has 1025 items; allowed: at most 1024.", ended.Detail);
        Assert.Equal(
            (int)StatusCode.NotFound,
            (await _caller.CallAsync(Service + "Get", new GetRequest { Name = "limit:items" })).Code
        );
    }

    /// <summary>
    /// A message of exactly so many bytes, which every method can parse: a field that none of them knows.
    /// </summary>
    private static NextRequest Padded(int bytes)
    {
        const int Tag = (2000 << 3) | 2;
        var message = new NextRequest();
        var written = new MemoryStream();
        using (var output = new CodedOutputStream(written, leaveOpen: true))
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

        message.MergeFrom(written.ToArray());
        Assert.Equal(bytes, message.CalculateSize());
        return message;
    }

    private static NextFrame FrameOf(int items, Func<int, NextItem> item) =>
        new() { Items = { Enumerable.Range(0, items).Select(item) } };
}
