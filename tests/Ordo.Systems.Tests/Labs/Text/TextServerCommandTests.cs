using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Text.Protocol;

namespace Ordo.Systems.Tests.Labs.Text;

/// <summary>Tests the <c>server</c> and <c>client</c> commands as processes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class TextServerCommandTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Ctrl_C_stops_the_server_with_open_streams()
    {
        var (server, address) = await StartServerProcessAsync();
        await using (server)
        {
            using var channel = GrpcChannel.ForAddress(address.ToUri());
            using var call = new Isprime.IsprimeClient(channel).isprime(cancellationToken: TestCancellationToken);
            await call.RequestStream.WriteAsync(new isprime_input { Num = 7 }, TestCancellationToken);
            Assert.True(await call.ResponseStream.MoveNext(TestCancellationToken));
            Assert.Equal(0, await server.InterruptAndWaitAsync());
            Assert.Equal(["Shutting down"], server.OutputLines.Skip(1));
            Assert.Empty(server.ErrorLines);
        }
    }

    [Fact]
    public async Task Client_queries_the_server_and_exits_on_Ctrl_C()
    {
        var (server, address) = await StartServerProcessAsync();
        await using var _ = server;
        await using var client = SystemsProcess.Start(Path.GetTempPath(), "text", "client", $"{address}");
        await client.WriteInputLineAsync("isprime 2 10 5555 14567");
        await client.WaitForOutputLineAsync(line => line == "14567 is not prime");
        Assert.Equal(0, await client.InterruptAndWaitAsync());

        // The client may print one more prompt before the interrupt signal arrives, so check only the first four lines.
        Assert.Equal(
            [">2 is prime", "10 is not prime", "5555 is not prime", "14567 is not prime"],
            client.OutputLines.Take(4)
        );
        Assert.Equal("Shutting down", client.OutputLines[^1]);
        Assert.Empty(client.ErrorLines);
    }

    [Fact]
    public async Task Garbage_idle_connections_and_bad_requests_do_not_affect_other_calls()
    {
        var (server, address) = await StartServerProcessAsync();
        await using var _ = server;
        using var channel = GrpcChannel.ForAddress(address.ToUri());
        using var stream = new Isprime.IsprimeClient(channel).isprime(cancellationToken: TestCancellationToken);
        await stream.RequestStream.WriteAsync(new isprime_input { Num = 7 }, TestCancellationToken);
        Assert.True(await stream.ResponseStream.MoveNext(TestCancellationToken));

        using var idle = new TcpClient(address.Host, address.Port);
        using var hostile = new TcpClient(address.Host, address.Port);
        var garbage = new byte[1_000];
        new Random(TestSeed.Get()).NextBytes(garbage);
        await hostile.GetStream().WriteAsync(garbage, TestCancellationToken);
        byte[] truncatedText = [0x0A, 0x7F, (byte)'a'];
        await Assert.ThrowsAsync<RpcException>(() =>
            CallRpcWithRawBytesAsync(channel, "Reverse", "reverse", truncatedText)
        );
        await Assert.ThrowsAsync<RpcException>(() => CallRpcWithRawBytesAsync(channel, "Split", "split", []));
        await Assert.ThrowsAsync<RpcException>(() => CallRpcWithRawBytesAsync(channel, "Reverse", "unknown", []));

        await stream.RequestStream.WriteAsync(new isprime_input { Num = 8 }, TestCancellationToken);
        Assert.True(await stream.ResponseStream.MoveNext(TestCancellationToken));
        Assert.Equal("8 is not prime", stream.ResponseStream.Current.Text);
        using var newChannel = GrpcChannel.ForAddress(address.ToUri());
        byte[] validText = [0x0A, 2, (byte)'a', (byte)'b'];
        Assert.Equal(
            [0x0A, 2, (byte)'b', (byte)'a'],
            await CallRpcWithRawBytesAsync(newChannel, "Reverse", "reverse", validText)
        );
    }

    [Fact]
    public async Task Port_in_use_prints_a_one_line_error()
    {
        var (server, address) = await StartServerProcessAsync();
        await using var _ = server;
        Assert.Equal(
            (1, $"ordo: {address} is taken. Stop the process using it, or choose another port."),
            await RunCliExpectingErrorAsync("server", $"{address.Port}")
        );
    }

    [Fact]
    public async Task Non_local_host_prints_a_one_line_error()
    {
        // TEST-NET-1 (RFC 5737) is reserved, so this address is never local.
        var (code, line) = await RunCliExpectingErrorAsync(
            "server",
            $"{TestPortAllocator.AllocateTcp()}",
            "--host",
            "192.0.2.1"
        );
        Assert.Equal(1, code);
        Assert.Contains("192.0.2.1", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("server")]
    [InlineData("client")]
    [InlineData("client", "5555")]
    public async Task Invalid_arguments_print_one_line_and_exit_with_code_2(params string[] arguments) =>
        Assert.Equal(2, (await RunCliExpectingErrorAsync(arguments)).ExitCode);

    [Fact]
    public async Task Client_gives_up_on_a_frozen_server()
    {
        // Like a frozen process, the listener completes TCP handshakes and never responds.
        using var server = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        server.Start();
        await using var client = SystemsProcess.Start(
            Path.GetTempPath(),
            "text",
            "client",
            $"{server.LocalEndpoint}",
            "--timeout",
            "0.1"
        );
        await client.WriteAndCloseInputAsync("isprime 7\n");

        Assert.Equal(1, await client.WaitForExitAsync());
        Assert.Contains("no result within 0.1 s", Assert.Single(client.ErrorLines), StringComparison.Ordinal);
    }

    private static async Task<byte[]> CallRpcWithRawBytesAsync(
        GrpcChannel channel,
        string service,
        string name,
        byte[] request
    )
    {
        var marshaller = Marshallers.Create<byte[]>(message => message, message => message);
        var method = new Method<byte[], byte[]>(MethodType.Unary, service, name, marshaller, marshaller);
        using var call = channel
            .CreateCallInvoker()
            .AsyncUnaryCall(method, host: null, new CallOptions(cancellationToken: TestCancellationToken), request);
        return await call;
    }

    private static async Task<(int ExitCode, string ErrorLine)> RunCliExpectingErrorAsync(params string[] arguments)
    {
        var (code, output, errors) = await SystemsProcess.RunAsync(Path.GetTempPath(), ["text", .. arguments]);
        Assert.Empty(output);
        return (code, Assert.Single(errors));
    }

    private static async Task<(TestChildProcess Server, HostAndPort Address)> StartServerProcessAsync()
    {
        var address = FreeAddress.Allocate();
        var server = SystemsProcess.Start(Path.GetTempPath(), "text", "server", $"{address.Port}");
        await server.WaitForOutputLineAsync(line => line.Contains("listens on", StringComparison.Ordinal));
        return (server, address);
    }
}
