using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Workers.Grpc.Classic;
using Ordo.Workers.Tests.EndToEnd;

namespace Ordo.Workers.Tests.Grpc;

/// <summary>The two verbs as processes.</summary>
[Tier(TestTier.Integration)]
public sealed class GrpcCommandTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ctrl_C_ends_the_server_at_once_although_streams_are_open()
    {
        var (server, address) = await StartAsync();
        await using (server)
        {
            using var channel = GrpcChannel.ForAddress(address.ToUri());
            using var call = new Isprime.IsprimeClient(channel).isprime(cancellationToken: Token);
            await call.RequestStream.WriteAsync(new isprime_input { Num = 7 }, Token);
            Assert.True(await call.ResponseStream.MoveNext(Token));
            Assert.Equal(0, await server.InterruptAsync());
            Assert.Equal(["Shutting down"], server.Output);
            Assert.Single(server.Errors);
        }
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_client_asks_the_server_and_ends_by_Ctrl_C()
    {
        var (server, address) = await StartAsync();
        await using var _ = server;
        await using var client = WorkProgram.Start("grpc-client", $"{address}");
        await client.TypeAsync("isprime 2 10 5555 14567");
        await client.LineAsync(line => line == "14567 is not prime");
        Assert.Equal(0, await client.InterruptAsync());

        // Whether the next prompt stood there already is the race of whoever presses the keys.
        Assert.Equal(
            [">2 is prime", "10 is not prime", "5555 is not prime", "14567 is not prime"],
            client.Output.Take(4)
        );
        Assert.Equal("Shutting down", client.Output[^1]);
        Assert.Empty(client.Errors);
    }

    [Fact]
    public async Task Garbage_silence_and_malformed_requests_affect_only_their_own_calls()
    {
        var (server, address) = await StartAsync();
        await using var _ = server;
        using var channel = GrpcChannel.ForAddress(address.ToUri());
        using var stream = new Isprime.IsprimeClient(channel).isprime(cancellationToken: Token);
        await stream.RequestStream.WriteAsync(new isprime_input { Num = 7 }, Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));

        using var silent = new TcpClient(address.Host, address.Port);
        using var hostile = new TcpClient(address.Host, address.Port);
        var garbage = new byte[1_000];
        new Random(TestSeed.Get()).NextBytes(garbage);
        await hostile.GetStream().WriteAsync(garbage, Token);
        byte[] truncatedText = [0x0A, 0x7F, (byte)'a'];
        await Assert.ThrowsAsync<RpcException>(() => CallRawAsync(channel, "Reverse", "reverse", truncatedText));
        await Assert.ThrowsAsync<RpcException>(() => CallRawAsync(channel, "Split", "split", []));
        await Assert.ThrowsAsync<RpcException>(() => CallRawAsync(channel, "Reverse", "unknown", []));

        await stream.RequestStream.WriteAsync(new isprime_input { Num = 8 }, Token);
        Assert.True(await stream.ResponseStream.MoveNext(Token));
        Assert.Equal("8 is not prime", stream.ResponseStream.Current.Text);
        using var newChannel = GrpcChannel.ForAddress(address.ToUri());
        byte[] validText = [0x0A, 2, (byte)'a', (byte)'b'];
        Assert.Equal([0x0A, 2, (byte)'b', (byte)'a'], await CallRawAsync(newChannel, "Reverse", "reverse", validText));
    }

    [Fact]
    public async Task A_port_that_is_taken_is_one_line()
    {
        var (server, address) = await StartAsync();
        await using var _ = server;
        Assert.Equal(
            (1, $"ordo: {address} is taken: stop what listens there, or choose another port."),
            await FailAsync("grpc", $"{address.Port}")
        );
    }

    [Fact]
    public async Task A_host_that_is_not_ours_is_one_line()
    {
        // TEST-NET-1 (RFC 5737) is nobody's.
        var (code, line) = await FailAsync("grpc", $"{FreePorts.Tcp()}", "--host", "192.0.2.1");
        Assert.Equal(1, code);
        Assert.Contains("192.0.2.1", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("grpc")]
    [InlineData("grpc", "x")]
    [InlineData("grpc", "65536")]
    [InlineData("grpc", "7720", "--host", "nowhere")]
    [InlineData("grpc-client")]
    [InlineData("grpc-client", "7720")]
    public async Task A_wrong_call_is_one_line_and_exit_code_2(params string[] arguments) =>
        Assert.Equal(2, (await FailAsync(arguments)).Code);

    private static async Task<byte[]> CallRawAsync(GrpcChannel channel, string service, string name, byte[] request)
    {
        var bytes = Marshallers.Create<byte[]>(message => message, message => message);
        var method = new Method<byte[], byte[]>(MethodType.Unary, service, name, bytes, bytes);
        using var call = channel
            .CreateCallInvoker()
            .AsyncUnaryCall(method, host: null, new CallOptions(cancellationToken: Token), request);
        return await call;
    }

    private static async Task<(int Code, string Line)> FailAsync(params string[] arguments)
    {
        var (code, output, errors) = await WorkProgram.RunAsync(arguments);
        Assert.Empty(output);
        return (code, Assert.Single(errors));
    }

    private static async Task<(RunningProgram Server, HostAndPort Address)> StartAsync()
    {
        var address = FreeAddress.Take();
        var server = WorkProgram.Start("grpc", $"{address.Port}");
        await server.ErrorAsync(line => line.Contains("is served", StringComparison.Ordinal));
        return (server, address);
    }
}
