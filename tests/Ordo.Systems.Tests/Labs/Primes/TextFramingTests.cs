using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using FsCheck;
using FsCheck.Fluent;
using Ordo.Primitives;
using Ordo.Systems.Labs.Primes.Core;

namespace Ordo.Systems.Tests.Labs.Primes;

public sealed partial class TextFramingTests
{
    private static readonly Instant StartTime = new(1_000_000);

    private readonly TextFraming _framing = new();

    /// <summary>Generates a mix of digits, signs, white space, long tokens and arbitrary bytes.</summary>
    private static Arbitrary<string> RandomTextGenerator { get; } =
        Gen.OneOf(
                Gen.Elements(
                    "7",
                    "0",
                    "12",
                    "-",
                    "+",
                    " ",
                    "\n",
                    "\r\n",
                    "\t",
                    "x",
                    "\0",
                    "é",
                    "9223372036854775807",
                    "99999999999999999999",
                    new string('0', 63),
                    new string('1', 5000)
                ),
                Gen.Choose(0, 255).Select(code => $"{(char)code}")
            )
            .ArrayOf()
            .Select(string.Concat)
            .ToArbitrary();

    [Fact]
    public void Unterminated_number_completes_after_the_idle_timeout()
    {
        FeedText("154", StartTime);
        FeedText("92781", StartTime + (TextFraming.EndOfRequestIdleTimeout / 2));
        var deadline = StartTime + (TextFraming.EndOfRequestIdleTimeout * 1.5);
        Assert.Equal(deadline, _framing.PendingRequestIdleDeadline);

        _framing.Tick(new Instant(deadline.Microseconds - 1));
        Assert.Equal([], DequeueAllNumbers());
        _framing.Tick(deadline);
        Assert.Equal([15492781L], DequeueAllNumbers());
        Assert.Equal(Instant.DistantFuture, _framing.PendingRequestIdleDeadline);
        Assert.InRange(TextFraming.EndOfRequestIdleTimeout.TotalMilliseconds, 10, 20);
    }

    [Theory]
    [InlineData("7\n", new[] { 7L })]
    [InlineData("7\r\n-7 10\t0\v1\f", new[] { 7L, -7L, 10L, 0L, 1L })]
    [InlineData("  \n\n ", new long[0])]
    [InlineData("9223372036854775807 -9223372036854775808 ", new[] { long.MaxValue, long.MinValue })]
    public void Whitespace_completes_a_number_immediately(string text, long[] numbers)
    {
        FeedText(text, StartTime);
        Assert.Equal(numbers.Select(number => (long?)number), DequeueAllNumbers());
        Assert.Equal(Instant.DistantFuture, _framing.PendingRequestIdleDeadline);
    }

    [Fact]
    public void Numbers_in_one_chunk_keep_their_order_and_the_last_needs_a_terminator()
    {
        FeedText("2 3 5", StartTime);
        Assert.Equal([2L, 3L], DequeueAllNumbers());
        _framing.CompleteInput();
        Assert.Equal([5L], DequeueAllNumbers());
    }

    [Theory]
    [InlineData("seven ")]
    [InlineData("7x ")]
    [InlineData("-\n")]
    [InlineData("9223372036854775808 ")]
    [InlineData("99999999999999999999999999999999999999999999999999999999999999999999999999999999999999 ")]
    public void Invalid_token_yields_an_invalid_request_and_parsing_continues(string text)
    {
        FeedText(text + "11 ", StartTime);
        Assert.Equal([null, 11L], DequeueAllNumbers());
    }

    [Fact]
    public void Oversized_token_is_one_invalid_request_and_is_not_buffered()
    {
        var chunk = Encoding.ASCII.GetBytes(new string('7', 100_000));
        _framing.AppendBytes(chunk, StartTime);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var iteration = 0; iteration < 100; iteration++)
        {
            _framing.AppendBytes(chunk, StartTime);
        }

        // The runtime itself may allocate a little, so allow any amount below the size of one chunk instead of
        // requiring zero.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, chunk.Length - 1);
        FeedText("\n", StartTime);
        Assert.Equal([null], DequeueAllNumbers());
    }

    [Fact]
    public void Requests_do_not_depend_on_chunk_boundaries()
    {
        Prop.ForAll(RandomTextGenerator, Gen.Choose(1, 40).ToArbitrary(), (text, length) =>
            {
                var framing = new TextFraming();
                foreach (var chunk in Encoding.Latin1.GetBytes(text).Chunk(length))
                {
                    framing.AppendBytes(chunk, StartTime);
                    framing.Tick(StartTime);
                }

                framing.CompleteInput();
                return DequeueNumbers(framing)
                    .SequenceEqual(
                        text.Split(" \t\n\v\f\r".ToCharArray(), StringSplitOptions.RemoveEmptyEntries)
                            .Select(ParseExpectedNumber)
                    );
            })
            .CheckWithTestSeed();
    }

    [Fact]
    public void Each_idle_timeout_completes_the_pending_token()
    {
        Prop.ForAll(RandomTextGenerator, Gen.Choose(1, 40).ToArbitrary(), (text, length) =>
            {
                var framing = new TextFraming();
                var now = StartTime;
                var expected = new List<long?>();
                foreach (var chunk in Encoding.Latin1.GetBytes(text).Chunk(length))
                {
                    framing.AppendBytes(chunk, now);
                    now += TextFraming.EndOfRequestIdleTimeout;
                    framing.Tick(now);
                    expected.AddRange(
                        Encoding
                            .Latin1.GetString(chunk)
                            .Split(" \t\n\v\f\r".ToCharArray(), StringSplitOptions.RemoveEmptyEntries)
                            .Select(ParseExpectedNumber)
                    );
                }

                return framing.PendingRequestIdleDeadline == Instant.DistantFuture
                    && DequeueNumbers(framing).SequenceEqual(expected);
            })
            .CheckWithTestSeed();
    }

    /// <summary>Parses a token independently of the code under test.</summary>
    private static long? ParseExpectedNumber(string token) =>
        token.Length <= TextFraming.MaxTokenLength
        && IntegerRegex().IsMatch(token)
        && BigInteger.Parse(token) is var number
        && number >= long.MinValue
        && number <= long.MaxValue
            ? (long)number
            : null;

    [GeneratedRegex(@"^[+-]?[0-9]+\z", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex IntegerRegex();

    private static IEnumerable<long?> DequeueNumbers(TextFraming framing)
    {
        while (framing.TryDequeueRequest(out var request))
        {
            yield return request.Number;
        }
    }

    private List<long?> DequeueAllNumbers() => [.. DequeueNumbers(_framing)];

    private void FeedText(string text, Instant now) => _framing.AppendBytes(Encoding.ASCII.GetBytes(text), now);
}
