using System.Buffers;
using System.Text;
using Ordo.Primitives;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tests.Framing;

/// <summary>Tests the response formats and the binary framing.</summary>
public sealed class PrimeProtocolTests
{
    [Theory]
    [InlineData(7L, false, false, "is prime")]
    [InlineData(10L, false, false, "is not prime")]
    [InlineData(-7L, true, false, "-7 is not prime")]
    [InlineData(9223372036854775783L, true, true, "9223372036854775783 is prime\n")]
    [InlineData(long.MinValue, true, true, "-9223372036854775808 is not prime\n")]
    [InlineData(null, true, false, "invalid input")]
    [InlineData(null, false, true, "invalid input\n")]
    public void Response_text_follows_the_configured_format(
        long? number,
        bool includeNumber,
        bool appendNewline,
        string text
    )
    {
        var output = new ArrayBufferWriter<byte>();
        PrimeResponseWriter.TestPrimalityAndWrite(
            new PrimeRequest(number),
            new PrimeResponseFormat(includeNumber, appendNewline),
            output
        );
        Assert.Equal(text, Encoding.ASCII.GetString(output.WrittenSpan));
        Assert.InRange(output.WrittenCount, 1, PrimeResponseWriter.MaxResponseLength);
    }

    [Fact]
    public void Binary_framing_assembles_numbers_from_single_bytes()
    {
        var framing = new BinaryFraming();
        foreach (var value in (byte[])[0, 0xEC, 0x66, 0xED, 255, 255, 255, 251, 7])
        {
            framing.AppendBytes([value], Instant.DistantPast);
        }

        Assert.Equal(Instant.DistantFuture, framing.PendingRequestIdleDeadline);
        framing.CompleteInput();
        Assert.True(
            framing.TryDequeueRequest(out var first)
                && framing.TryDequeueRequest(out var second)
                && framing.TryDequeueRequest(out var third)
                && !framing.TryDequeueRequest(out _)
                && (first.Number, second.Number, third.Number) == (15492845, 4294967291, null)
        );
    }
}
