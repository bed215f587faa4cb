using System.Buffers;
using System.Text;
using Ordo.Primitives;
using Ordo.Workers.Core.Framing;

namespace Ordo.Workers.Tests.Framing;

/// <summary>Answers as a server writes them.</summary>
public sealed class AnswerTests
{
    [Theory]
    [InlineData(7L, false, false, "is prime")]
    [InlineData(10L, false, false, "is not prime")]
    [InlineData(-7L, true, false, "-7 is not prime")]
    [InlineData(9223372036854775783L, true, true, "9223372036854775783 is prime\n")]
    [InlineData(long.MinValue, true, true, "-9223372036854775808 is not prime\n")]
    [InlineData(null, true, false, "invalid input")]
    [InlineData(null, false, true, "invalid input\n")]
    public void An_answer_has_the_text_of_its_style(long? number, bool isFull, bool endsLine, string text)
    {
        var output = new ArrayBufferWriter<byte>();
        AnswerText.Write(new PrimeRequest(number), new AnswerStyle(isFull, endsLine), output);
        Assert.Equal(text, Encoding.ASCII.GetString(output.WrittenSpan));
        Assert.InRange(output.WrittenCount, 1, AnswerText.MaxLength);
    }

    [Fact]
    public void Four_bytes_are_a_number_however_they_come()
    {
        var framing = new BinaryFraming();
        foreach (var part in (byte[])[0, 0xEC, 0x66, 0xED, 255, 255, 255, 251, 7])
        {
            framing.Receive([part], Instant.Never);
        }

        Assert.Equal(Instant.Forever, framing.Deadline);
        framing.End();
        Assert.True(
            framing.TryTake(out var first)
                && framing.TryTake(out var second)
                && framing.TryTake(out var third)
                && !framing.TryTake(out _)
                && (first.Number, second.Number, third.Number) == (15492845, 4294967291, null)
        );
    }
}
