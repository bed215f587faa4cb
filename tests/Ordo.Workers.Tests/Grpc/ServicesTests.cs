using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Workers.Core.Arithmetic;
using Ordo.Workers.Grpc;
using Ordo.Workers.Grpc.Classic;

namespace Ordo.Workers.Tests.Grpc;

/// <summary>The three services over the wire.</summary>
public sealed class ServicesTests : IAsyncLifetime
{
    private RunningGrpcServer _server = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GrpcChannel Channel => _server.Channel;

    public async ValueTask InitializeAsync() => _server = await RunningGrpcServer.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("hello wörld", "dlröw olleh")]
    [InlineData("a𝄞b", "b𝄞a")]
    [InlineData("", "")]
    public async Task A_text_goes_back_by_code_points(string text, string expected) =>
        Assert.Equal(expected, await ReverseAsync(text));

    [Fact]
    public void The_second_facade_answers_in_both_known_forms()
    {
        var answer = FacadeService.Answer(7);
        Assert.Equal((7, true), (answer.Number, answer.Isprime));
        Assert.Equal("7 is prime", isprime_output.Parser.ParseFrom(answer.ToByteArray()).Text);
    }

    [Fact]
    public async Task A_huge_text_is_reversed_and_one_beyond_the_limit_is_refused()
    {
        var huge = string.Concat(Enumerable.Repeat("abcdefghijk", 370_000));
        Assert.Equal(string.Concat(huge.Reverse()), await ReverseAsync(huge));

        var refused = await Assert.ThrowsAsync<RpcException>(() => ReverseAsync(huge + huge));
        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
        Assert.Equal("cba", await ReverseAsync("abc"));
    }

    [Theory]
    [InlineData("a b  c", " ", "a|b||c")]
    [InlineData("", " ", "")]
    [InlineData(" ", " ", "|")]
    [InlineData("no blank", "xy", "no blank")]
    [InlineData("1𝄞2𝄞𝄞", "𝄞", "1|2||")]
    [InlineData("aaa", "aa", "|a")]
    public async Task A_text_is_split_with_its_empty_parts(string text, string delimiter, string expected)
    {
        var answer = await SplitAsync(text, delimiter);
        Assert.Equal(expected.Split('|'), answer.Text);
        Assert.Equal(answer.Text.Count, answer.N);
    }

    [Fact]
    public async Task Without_a_delimiter_nothing_is_split()
    {
        var refused = await Assert.ThrowsAsync<RpcException>(() => SplitAsync("a b", ""));
        Assert.Equal(StatusCode.InvalidArgument, refused.StatusCode);
    }

    [Fact]
    public async Task A_million_parts_are_given_and_more_are_refused()
    {
        Assert.Equal(WorkLimits.MaxParts, (await SplitAsync(new string(' ', WorkLimits.MaxParts - 1), " ")).N);
        var refused = await Assert.ThrowsAsync<RpcException>(() =>
            SplitAsync(new string(' ', WorkLimits.MaxParts), " ")
        );
        Assert.Equal(StatusCode.ResourceExhausted, refused.StatusCode);
    }

    [Fact]
    public async Task Each_number_is_answered_before_the_next_is_asked()
    {
        using var call = Open(Channel);
        foreach (var number in new[] { 2, 10, 5555, 14567, 1, 0, -7, 2147483647, int.MinValue, 2147483629, 2147483646 })
        {
            await call.RequestStream.WriteAsync(new isprime_input { Num = number }, Token);
            Assert.Equal(
                number is 2 or 2147483647 or 2147483629 ? $"{number} is prime" : $"{number} is not prime",
                await NextAsync(call)
            );
        }

        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext(Token));
        Assert.Equal(StatusCode.OK, call.GetStatus().StatusCode);
    }

    [Fact]
    public async Task A_hundred_thousand_answers_come_in_the_order_of_their_numbers()
    {
        const int Count = 100_000;
        using var call = Open(Channel);
        var asking = AskAsync(call.RequestStream, Count);
        var next = 0;
        await foreach (var answer in call.ResponseStream.ReadAllAsync(Token))
        {
            Assert.Equal($"{next} {(Primality.IsPrime(next) ? "is prime" : "is not prime")}", answer.Text);
            next++;
        }

        Assert.Equal(Count, next);
        await asking;
    }

    [Fact]
    public async Task A_stream_that_is_slow_or_never_read_holds_up_nobody()
    {
        using var slow = Open(Channel);
        await slow.RequestStream.WriteAsync(new isprime_input { Num = 7 }, Token);
        Assert.Equal("7 is prime", await NextAsync(slow));

        // This one asks and never reads: it fills its windows, and waits.
        using var greedy = GrpcChannel.ForAddress(_server.Address.ToUri());
        using var unread = Open(greedy);
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var flood = FloodAsync(unread.RequestStream, enough.Token);

        await AskAllAsync(20_000);
        Assert.Equal("cba", await ReverseAsync("abc"));
        await slow.RequestStream.WriteAsync(new isprime_input { Num = 9 }, Token);
        Assert.Equal("9 is not prime", await NextAsync(slow));
        await enough.CancelAsync();
        await flood;
    }

    [Fact]
    public async Task A_stream_that_is_cancelled_ends_alone()
    {
        using var stays = Open(Channel);
        using var cancelled = Open(Channel);
        await cancelled.RequestStream.WriteAsync(new isprime_input { Num = 3 }, Token);
        Assert.Equal("3 is prime", await NextAsync(cancelled));
        cancelled.Dispose();
        await stays.RequestStream.WriteAsync(new isprime_input { Num = 5 }, Token);
        Assert.Equal("5 is prime", await NextAsync(stays));
    }

    private static async Task AskAsync(IClientStreamWriter<isprime_input> requests, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await requests.WriteAsync(new isprime_input { Num = number }, Token);
        }

        await requests.CompleteAsync();
    }

    private static async Task FloodAsync(IClientStreamWriter<isprime_input> requests, CancellationToken enough)
    {
        try
        {
            for (var number = 0; ; number++)
            {
                await requests.WriteAsync(new isprime_input { Num = number }, enough);
            }
        }
        catch (RpcException)
        {
            // It has asked for long enough.
        }
    }

    private async Task AskAllAsync(int count)
    {
        using var call = Open(Channel);
        var asking = AskAsync(call.RequestStream, count);
        var answers = 0;
        await foreach (var answer in call.ResponseStream.ReadAllAsync(Token))
        {
            Assert.StartsWith(answers.ToString(CultureInfo.InvariantCulture), answer.Text, StringComparison.Ordinal);
            answers++;
        }

        Assert.Equal(count, answers);
        await asking;
    }

    private static AsyncDuplexStreamingCall<isprime_input, isprime_output> Open(GrpcChannel channel) =>
        new Isprime.IsprimeClient(channel).isprime(cancellationToken: Token);

    private static async Task<string> NextAsync(AsyncDuplexStreamingCall<isprime_input, isprime_output> call)
    {
        Assert.True(await call.ResponseStream.MoveNext(Token).WaitAsync(Until.Limit, Token));
        return call.ResponseStream.Current.Text;
    }

    private async Task<string> ReverseAsync(string text) =>
        (
            await new Reverse.ReverseClient(Channel).reverseAsync(
                new reverse_input { Text = text },
                cancellationToken: Token
            )
        ).Message;

    private async Task<split_output> SplitAsync(string text, string delimiter) =>
        await new Split.SplitClient(Channel).splitAsync(
            new split_input { Text = text, Delim = delimiter },
            cancellationToken: Token
        );
}
