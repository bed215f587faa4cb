using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

public sealed class StopAndWaitCodecTests
{
    [Theory]
    [InlineData("s | 0 | a.txt | 5000", 0, "a.txt", 5000, false)]
    [InlineData("s | 7 | a | b | c | 1", 7, "a | b | c", 1, false)]
    [InlineData("s | 0 |  | 0", 0, "", 0, false)]
    [InlineData("s | 0 | x | 05000", 0, "x", 5000, true)]
    [InlineData("s | 0 | x | 00", 0, "x", 0, true)]
    [InlineData("s | 0 | x | 005", 0, "x", 5, false)]
    [InlineData("s | 0 | Grüße | 1", 0, "Grüße", 1, false)]
    public void Parses_a_start_message_even_if_the_name_contains_delimiters(
        string text,
        long sequence,
        string name,
        long size,
        bool supportsFastMode
    )
    {
        Assert.True(StopAndWaitCodec.TryReadStartMessage(Encoding.UTF8.GetBytes(text), out var start));
        Assert.Equal(new StopAndWaitStartMessage(sequence, name, size, supportsFastMode), start);
    }

    [Theory]
    [InlineData("")]
    [InlineData("s")]
    [InlineData("s | 0 | a")]
    [InlineData("s | 0 | a | ")]
    [InlineData("s | 0 | a | 5 ")]
    [InlineData("s | -1 | a | 5")]
    [InlineData("s | 0 | a | -5")]
    [InlineData("s | 0 | a | +5")]
    [InlineData("s | x | a | 5")]
    [InlineData("s | 0 | a | 5x")]
    [InlineData("s | 0 | a | 9999999999999999999999")]
    [InlineData("s|0|a|5")]
    [InlineData("S | 0 | a | 5")]
    [InlineData("d | 0 | a | 5")]
    public void Rejects_a_malformed_start_message(string text) =>
        Assert.False(StopAndWaitCodec.TryReadStartMessage(Encoding.UTF8.GetBytes(text), out _));

    [Fact]
    public void Rejects_a_name_that_is_not_valid_utf8() =>
        Assert.False(StopAndWaitCodec.TryReadStartMessage([.. "s | 0 | "u8, 0xC3, 0x28, .. " | 5"u8], out _));

    [Fact]
    public void Splits_a_data_message_at_the_first_two_delimiters_only()
    {
        Assert.True(StopAndWaitCodec.TryReadData("d | 12 |  | a | b | "u8, out var sequence, out var bytes));
        Assert.Equal((12, " | a | b | "), (sequence, Encoding.ASCII.GetString(bytes)));
        Assert.True(StopAndWaitCodec.TryReadData("d | 1 | "u8, out _, out bytes));
        Assert.True(bytes.IsEmpty);
        Assert.False(StopAndWaitCodec.TryReadData("d | 1 |"u8, out _, out _));
        Assert.False(StopAndWaitCodec.TryReadData("d |  | x"u8, out _, out _));
    }

    [Theory]
    [InlineData("a | 1 | 1024", 1, 1024L, false)]
    [InlineData("a | 1 | 01024", 1, 1024L, true)]
    [InlineData("a | 17", 17, null, false)]
    public void Parses_an_ack(string text, long nextSequence, long? bufferSize, bool supportsFastMode)
    {
        Assert.True(StopAndWaitCodec.TryReadAck(Encoding.ASCII.GetBytes(text), out var ack));
        Assert.Equal(new StopAndWaitAck(nextSequence, bufferSize, supportsFastMode), ack);
    }

    [Theory]
    [InlineData("a | ")]
    [InlineData("a | 1 | ")]
    [InlineData("a | 1 | 2 | 3")]
    [InlineData("b | 1")]
    [InlineData("a | 1x")]
    public void Rejects_a_malformed_ack(string text) =>
        Assert.False(StopAndWaitCodec.TryReadAck(Encoding.ASCII.GetBytes(text), out _));

    [Fact]
    public void Writes_messages_in_the_specified_wire_format()
    {
        var buffer = new byte[StopAndWaitCodec.MaxStartMessageSize];
        Assert.Equal(
            "s | 0 | a.txt | 5000",
            DecodeUtf8(
                buffer,
                StopAndWaitCodec.WriteStartMessage(
                    buffer,
                    new StopAndWaitStartMessage(0, "a.txt", 5000, SupportsFastMode: false)
                )
            )
        );
        Assert.Equal(
            "s | 0 | a.txt | 05000",
            DecodeUtf8(
                buffer,
                StopAndWaitCodec.WriteStartMessage(
                    buffer,
                    new StopAndWaitStartMessage(0, "a.txt", 5000, SupportsFastMode: true)
                )
            )
        );
        Assert.Equal("d | 3 | ", DecodeUtf8(buffer, StopAndWaitCodec.WriteDataHeader(buffer, 3)));
        Assert.Equal(
            "a | 1 | 1024",
            DecodeUtf8(buffer, StopAndWaitCodec.WriteStartAck(buffer, 1, 1024, supportsFastMode: false))
        );
        Assert.Equal(
            "a | 1 | 01024",
            DecodeUtf8(buffer, StopAndWaitCodec.WriteStartAck(buffer, 1, 1024, supportsFastMode: true))
        );
        Assert.Equal("a | 4", DecodeUtf8(buffer, StopAndWaitCodec.WriteDataAck(buffer, 4)));
    }

    [Fact]
    public void Longest_messages_fit_the_maximum_sizes()
    {
        var buffer = new byte[StopAndWaitCodec.MaxStartMessageSize];
        Assert.NotEqual(
            0,
            StopAndWaitCodec.WriteStartMessage(
                buffer,
                new StopAndWaitStartMessage(
                    StopAndWaitCodec.MaxNumericFieldValue,
                    new string('x', 255),
                    StopAndWaitCodec.MaxNumericFieldValue,
                    SupportsFastMode: true
                )
            )
        );
        Assert.NotEqual(
            0,
            StopAndWaitCodec.WriteStartAck(
                buffer.AsSpan(0, StopAndWaitCodec.MaxAckSize),
                StopAndWaitCodec.MaxNumericFieldValue + 1,
                int.MaxValue,
                supportsFastMode: true
            )
        );
    }

    [Fact]
    public void Random_start_messages_round_trip()
    {
        var seed = (ulong)TestSeed.Get();
        var random = new SeededRandom(seed);
        var buffer = new byte[StopAndWaitCodec.MaxStartMessageSize];
        for (var i = 0; i < 2000; i++)
        {
            var name = string.Concat(
                Enumerable
                    .Range(0, random.Next(20))
                    .Select(_ =>
                        random.Next(4) switch
                        {
                            0 => " | ",
                            1 => "0",
                            2 => "ж",
                            _ => "x",
                        }
                    )
            );
            var start = new StopAndWaitStartMessage(
                random.NextInRange(0, StopAndWaitCodec.MaxNumericFieldValue),
                name,
                random.NextInRange(0, StopAndWaitCodec.MaxNumericFieldValue),
                random.NextBool(0.5)
            );
            var size = StopAndWaitCodec.WriteStartMessage(buffer, start);
            Assert.True(StopAndWaitCodec.TryReadStartMessage(buffer.AsSpan(0, size), out var parsed), $"seed {seed}");
            Assert.Equal(start, parsed);
        }
    }

    private static string DecodeUtf8(byte[] bytes, int size) => Encoding.UTF8.GetString(bytes, 0, size);
}
