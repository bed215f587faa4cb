using System.Net;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Text;
using Ordo.Systems.Labs.Text.Protocol;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Tests.Labs.Text;

public sealed class TextClientTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Session_output_matches_the_spec()
    {
        await using var server = await TextServerFixture.StartAsync();
        Assert.Equal(
            """
            >message: "dlröw olleh"

            >number: 4
            parts: "a"
            parts: "b"
            parts: ""
            parts: "c"

            >2 is prime
            10 is not prime
            5555 is not prime
            14567 is not prime
            >>message: "\"\\ b\'"

            >Shutting down

            """,
            await RunClientExpectingSuccessAsync(
                server.Address,
                "reverse hello wörld",
                "split a b  c",
                "isprime 2 10 5555 14567",
                "",
                "reverse 'b \\\"",
                "exit",
                "isprime 3"
            )
        );
    }

    [Fact]
    public async Task Invalid_lines_are_reported_and_fail_the_run_unless_it_ends_with_exit()
    {
        await using var server = await TextServerFixture.StartAsync();
        string[] invalidLines = ["isprime 2 x", "isprime 2147483648", "hello"];
        string[] expectedErrors =
        [
            "'x' is not an integer from -2147483648 to 2147483647.",
            "'2147483648' is not an integer from -2147483648 to 2147483647.",
            "Unknown command. Use reverse <text>, split <text>, isprime <number> … or exit.",
        ];
        Assert.Equivalent(
            (false, ">>>>7 is prime\n>Shutting down\n", expectedErrors),
            await RunClientAsync(server.Address, [.. invalidLines, "isprime 7"]),
            strict: true
        );
        Assert.Equivalent(
            (true, ">>>>7 is prime\n>Shutting down\n", expectedErrors),
            await RunClientAsync(server.Address, [.. invalidLines, "isprime 7", "exit"]),
            strict: true
        );
        Assert.Equivalent(
            (true, ">7 is prime\n>Shutting down\n", Array.Empty<string>()),
            await RunClientAsync(server.Address, ["isprime 7"]),
            strict: true
        );
    }

    [Fact]
    public async Task Many_numbers_on_one_line_get_responses_in_order()
    {
        await using var server = await TextServerFixture.StartAsync();
        var numbers = Enumerable.Range(1, 3_000).ToArray();
        var lines = (
            await RunClientExpectingSuccessAsync(server.Address, $"isprime {string.Join(' ', numbers)}")
        ).Split('\n');
        Assert.Equal(
            numbers,
            lines
                .Take(numbers.Length)
                .Select(line =>
                    int.Parse(line.TrimStart('>').Split(' ')[0], System.Globalization.CultureInfo.InvariantCulture)
                )
        );
    }

    [Fact]
    public async Task Reports_an_unavailable_server_and_reconnects_on_the_next_line()
    {
        var input = new FakeConsoleInput();
        var output = new StringWriter();
        var errors = new List<string>();
        var first = await TextServerFixture.StartAsync();
        using var session = new TextClient(first.Address, input, output, errors.Add, Eventually.DefaultTimeout);
        var running = session.RunAsync(TestCancellationToken);
        await input.EnterLineAndWaitAsync("isprime 7");
        await first.DisposeAsync();
        await input.EnterLineAndWaitAsync("isprime 11");
        await input.EnterLineAndWaitAsync("reverse abc");
        await using (await TextServerFixture.StartAsync(first.Address))
        {
            await input.EnterLineAndWaitAsync("isprime 13");
        }

        input.EnterLine("exit");
        await running.WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
        Assert.Equal(">7 is prime\n>>>13 is prime\n>Shutting down\n", $"{output}");
        Assert.Equal(2, errors.Count);
        Assert.All(errors, line => Assert.StartsWith($"{first.Address}: ", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(30_000)]
    public async Task Session_continues_when_the_server_closes_the_stream_early(int count)
    {
        var address = FreeAddress.Allocate();
        var listenAddress = new IPEndPoint(IPAddress.Loopback, address.Port);
        await using var host = new KestrelHost(closeTimeout: Eventually.DefaultTimeout);
        host.ListenGrpc(listenAddress);
        host.AddGrpcService(new FakeSingleResponseService(), TextServer.MaxMessageBytes);
        await host.StartAsync(TestCancellationToken);
        var request = $"isprime {string.Join(' ', Enumerable.Range(1, count))}";
        Assert.Equal(
            ">1 is all\n>1 is all\n>Shutting down\n",
            await RunClientExpectingSuccessAsync(address, request, request, "exit")
        );
        await host.StopAsync();
    }

    [Fact]
    public async Task Cancellation_stops_the_client_while_it_waits_for_input()
    {
        using var stop = new CancellationTokenSource();
        var input = new FakeConsoleInput();
        var output = new StringWriter();
        using var session = new TextClient(
            FreeAddress.Allocate(),
            input,
            output,
            Assert.Fail,
            Eventually.DefaultTimeout
        );
        var running = session.RunAsync(stop.Token);
        await input.WaitUntilAllLinesProcessedAsync();
        await stop.CancelAsync();
        await running.WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
        input.SignalEndOfInput();
        Assert.Equal(">\nShutting down\n", $"{output}");
    }

    private static async Task<string> RunClientExpectingSuccessAsync(HostAndPort server, params string[] lines)
    {
        var (allSucceeded, output, errors) = await RunClientAsync(server, lines);
        Assert.Empty(errors);
        Assert.True(allSucceeded);
        return output;
    }

    private static async Task<(bool AllSucceeded, string Output, string[] Errors)> RunClientAsync(
        HostAndPort server,
        string[] lines
    )
    {
        using var output = new StringWriter();
        var errors = new List<string>();
        using var session = new TextClient(
            server,
            new StringReader(string.Join('\n', lines)),
            output,
            errors.Add,
            Eventually.DefaultTimeout
        );
        var allSucceeded = await session
            .RunAsync(TestCancellationToken)
            .WaitAsync(Eventually.DefaultTimeout, TestCancellationToken);
        return (allSucceeded, $"{output}", [.. errors]);
    }

    private sealed class FakeSingleResponseService : Isprime.IsprimeBase
    {
        public override async Task isprime(
            IAsyncStreamReader<isprime_input> requestStream,
            IServerStreamWriter<isprime_output> responseStream,
            ServerCallContext context
        )
        {
            Assert.True(await requestStream.MoveNext(TestCancellationToken));
            await responseStream.WriteAsync(
                new isprime_output { Text = $"{requestStream.Current.Num} is all" },
                TestCancellationToken
            );
        }
    }
}
