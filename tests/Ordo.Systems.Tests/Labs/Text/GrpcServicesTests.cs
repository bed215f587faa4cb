using System.Globalization;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Systems.Labs.Text;
using Ordo.Systems.Labs.Text.Protocol;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>Tests the gRPC services over a real connection.</summary>
[Tier(TestTier.Integration)]
public sealed class GrpcServicesTests : IAsyncLifetime
{
    private TextServerFixture _server = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private GrpcChannel ClientChannel => _server.ClientChannel;

    public async ValueTask InitializeAsync() => _server = await TextServerFixture.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData("hello wörld", "dlröw olleh")]
    [InlineData("a𝄞b", "b𝄞a")]
    [InlineData("", "")]
    public async Task Reverse_works_on_code_points(string text, string expected) =>
        Assert.Equal(expected, await CallReverseRpcAsync(text));

    [Fact]
    public async Task Reverse_accepts_a_large_text_and_rejects_one_over_the_limit()
    {
        var huge = string.Concat(Enumerable.Repeat("abcdefghijk", 370_000));
        Assert.Equal(string.Concat(huge.Reverse()), await CallReverseRpcAsync(huge));

        var exception = await Assert.ThrowsAsync<RpcException>(() => CallReverseRpcAsync(huge + huge));
        Assert.Equal(StatusCode.ResourceExhausted, exception.StatusCode);
        Assert.Equal("cba", await CallReverseRpcAsync("abc"));
    }

    [Theory]
    [InlineData("a b  c", " ", "a|b||c")]
    [InlineData("", " ", "")]
    [InlineData(" ", " ", "|")]
    [InlineData("no blank", "xy", "no blank")]
    [InlineData("1𝄞2𝄞𝄞", "𝄞", "1|2||")]
    [InlineData("aaa", "aa", "|a")]
    public async Task Split_keeps_empty_parts(string text, string delimiter, string expected)
    {
        var response = await CallSplitRpcAsync(text, delimiter);
        Assert.Equal(expected.Split('|'), response.Text);
        Assert.Equal(response.Text.Count, response.N);
    }

    [Fact]
    public async Task Split_rejects_an_empty_delimiter()
    {
        var exception = await Assert.ThrowsAsync<RpcException>(() => CallSplitRpcAsync("a b", ""));
        Assert.Equal(StatusCode.InvalidArgument, exception.StatusCode);
    }

    [Fact]
    public async Task Split_returns_a_million_parts_and_rejects_more()
    {
        Assert.Equal(
            SplitService.MaxParts,
            (await CallSplitRpcAsync(new string(' ', SplitService.MaxParts - 1), " ")).N
        );
        var exception = await Assert.ThrowsAsync<RpcException>(() =>
            CallSplitRpcAsync(new string(' ', SplitService.MaxParts), " ")
        );
        Assert.Equal(StatusCode.ResourceExhausted, exception.StatusCode);
    }

    [Fact]
    public async Task IsPrime_responds_to_each_number_before_the_next_is_sent()
    {
        using var call = OpenIsPrimeCall(ClientChannel);
        foreach (var number in new[] { 2, 10, 5555, 14567, 1, 0, -7, 2147483647, int.MinValue, 2147483629, 2147483646 })
        {
            await call.RequestStream.WriteAsync(new isprime_input { Num = number }, TestCancellationToken);
            Assert.Equal(
                number is 2 or 2147483647 or 2147483629 ? $"{number} is prime" : $"{number} is not prime",
                await ReadResponseAsync(call)
            );
        }

        await call.RequestStream.CompleteAsync();
        Assert.False(await call.ResponseStream.MoveNext(TestCancellationToken));
        Assert.Equal(StatusCode.OK, call.GetStatus().StatusCode);
    }

    [Fact]
    public async Task IsPrime_streams_10000_responses_in_request_order()
    {
        const int Count = 10_000;
        using var call = OpenIsPrimeCall(ClientChannel);
        var sendTask = SendNumbersAsync(call.RequestStream, Count);
        var next = 0;
        await foreach (var response in call.ResponseStream.ReadAllAsync(TestCancellationToken))
        {
            Assert.Equal($"{next} {(Primality.IsPrime(next) ? "is prime" : "is not prime")}", response.Text);
            next++;
        }

        Assert.Equal(Count, next);
        await sendTask;
    }

    [Fact]
    public async Task Slow_or_unread_stream_does_not_block_other_calls()
    {
        using var slow = OpenIsPrimeCall(ClientChannel);
        await slow.RequestStream.WriteAsync(new isprime_input { Num = 7 }, TestCancellationToken);
        Assert.Equal("7 is prime", await ReadResponseAsync(slow));

        // This stream sends without reading, so it stalls when its flow control windows are full.
        using var floodChannel = GrpcChannel.ForAddress(_server.Address.ToUri());
        using var unread = OpenIsPrimeCall(floodChannel);
        using var stopFlood = CancellationTokenSource.CreateLinkedTokenSource(TestCancellationToken);
        var flood = FloodWithRequestsAsync(unread.RequestStream, stopFlood.Token);

        await StreamNumbersAndAssertResponsesAsync(2_000);
        Assert.Equal("cba", await CallReverseRpcAsync("abc"));
        await slow.RequestStream.WriteAsync(new isprime_input { Num = 9 }, TestCancellationToken);
        Assert.Equal("9 is not prime", await ReadResponseAsync(slow));
        await stopFlood.CancelAsync();
        await flood;
    }

    [Fact]
    public async Task Canceling_a_stream_does_not_affect_other_streams()
    {
        using var surviving = OpenIsPrimeCall(ClientChannel);
        using var canceled = OpenIsPrimeCall(ClientChannel);
        await canceled.RequestStream.WriteAsync(new isprime_input { Num = 3 }, TestCancellationToken);
        Assert.Equal("3 is prime", await ReadResponseAsync(canceled));
        canceled.Dispose();
        await surviving.RequestStream.WriteAsync(new isprime_input { Num = 5 }, TestCancellationToken);
        Assert.Equal("5 is prime", await ReadResponseAsync(surviving));
    }

    private static async Task SendNumbersAsync(IClientStreamWriter<isprime_input> requests, int count)
    {
        for (var number = 0; number < count; number++)
        {
            await requests.WriteAsync(new isprime_input { Num = number }, TestCancellationToken);
        }

        await requests.CompleteAsync();
    }

    private static async Task FloodWithRequestsAsync(
        IClientStreamWriter<isprime_input> requests,
        CancellationToken stopFlood
    )
    {
        try
        {
            for (var number = 0; ; number++)
            {
                await requests.WriteAsync(new isprime_input { Num = number }, stopFlood);
            }
        }
        catch (RpcException)
        {
            // The test stops the flood of requests by canceling it, so this exception is expected.
        }
    }

    private async Task StreamNumbersAndAssertResponsesAsync(int count)
    {
        using var call = OpenIsPrimeCall(ClientChannel);
        var sendTask = SendNumbersAsync(call.RequestStream, count);
        var responseCount = 0;
        await foreach (var response in call.ResponseStream.ReadAllAsync(TestCancellationToken))
        {
            Assert.StartsWith(
                responseCount.ToString(CultureInfo.InvariantCulture),
                response.Text,
                StringComparison.Ordinal
            );
            responseCount++;
        }

        Assert.Equal(count, responseCount);
        await sendTask;
    }

    private static AsyncDuplexStreamingCall<isprime_input, isprime_output> OpenIsPrimeCall(GrpcChannel channel) =>
        new Isprime.IsprimeClient(channel).isprime(cancellationToken: TestCancellationToken);

    private static async Task<string> ReadResponseAsync(AsyncDuplexStreamingCall<isprime_input, isprime_output> call)
    {
        Assert.True(
            await call
                .ResponseStream.MoveNext(TestCancellationToken)
                .WaitAsync(Eventually.DefaultTimeout, TestCancellationToken)
        );
        return call.ResponseStream.Current.Text;
    }

    private async Task<string> CallReverseRpcAsync(string text) =>
        (
            await new Reverse.ReverseClient(ClientChannel).reverseAsync(
                new reverse_input { Text = text },
                cancellationToken: TestCancellationToken
            )
        ).Message;

    private async Task<split_output> CallSplitRpcAsync(string text, string delimiter) =>
        await new Split.SplitClient(ClientChannel).splitAsync(
            new split_input { Text = text, Delim = delimiter },
            cancellationToken: TestCancellationToken
        );
}
