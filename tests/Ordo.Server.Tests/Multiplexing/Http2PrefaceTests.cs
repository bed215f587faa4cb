using System.Buffers;
using System.Text;
using Ordo.Server.Multiplexing;

namespace Ordo.Server.Tests.Multiplexing;

public sealed class Http2PrefaceTests
{
    private const string Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

    [Fact]
    public void Detects_HTTP_2_at_the_last_preface_byte_for_any_split()
    {
        for (var split = 0; split < Preface.Length; split++)
        {
            Assert.Equal(
                DetectedProtocol.Undetermined,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..split]))
            );
            Assert.Equal(
                DetectedProtocol.Undetermined,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..(split / 2)], Preface[(split / 2)..split]))
            );
            Assert.Equal(
                DetectedProtocol.Http2,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..split], Preface[split..]))
            );
            Assert.Equal(
                DetectedProtocol.Http2,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..split], Preface[split..] + "more", "and more"))
            );
        }
    }

    [Fact]
    public void Detects_HTTP_1_when_any_preface_byte_differs()
    {
        for (var index = 0; index < Preface.Length; index++)
        {
            Assert.Equal(
                DetectedProtocol.Http1,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..index], "\0" + Preface[(index + 1)..]))
            );
            Assert.Equal(
                DetectedProtocol.Http1,
                Http2Preface.DetectProtocol(CreateByteSequence(Preface[..index] + "\0"))
            );
        }
    }

    [Theory]
    [InlineData("G")]
    [InlineData("PO")]
    [InlineData("PU")]
    [InlineData("PA")]
    [InlineData("H")]
    [InlineData("D")]
    [InlineData("O")]
    [InlineData("C")]
    public void Detects_an_HTTP_1_request_within_two_bytes(string prefix) =>
        Assert.Equal(DetectedProtocol.Http1, Http2Preface.DetectProtocol(CreateByteSequence(prefix)));

    private static ReadOnlySequence<byte> CreateByteSequence(params string[] chunks)
    {
        var first = new ByteSequenceSegment(chunks[0], null);
        var last = chunks.Skip(1).Aggregate(first, (previous, chunk) => new ByteSequenceSegment(chunk, previous));
        return new ReadOnlySequence<byte>(first, 0, last, last.Memory.Length);
    }

    private sealed class ByteSequenceSegment : ReadOnlySequenceSegment<byte>
    {
        public ByteSequenceSegment(string bytes, ByteSequenceSegment? previous)
        {
            Memory = Encoding.Latin1.GetBytes(bytes);
            RunningIndex = previous is null ? 0 : previous.RunningIndex + previous.Memory.Length;
            previous?.Next = this;
        }
    }
}
