using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Workers.Grpc.Legacy;
using Ordo.Workers.Tests.EndToEnd;

namespace Ordo.Workers.Tests.Grpc;

/// <summary>Tests the <c>grpc</c> and <c>grpc-client</c> commands as processes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class GrpcServerCommandTests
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
            Assert.Equal(["Shutting down"], server.OutputLines);
            Assert.Single(server.ErrorLines);
        }
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Client_queries_the_server_and_exits_on_Ctrl_C()
    {
        var (server, address) = await StartServerProcessAsync();
        await using var _ = server;
        await using var client = WorkCommandRunner.Start("grpc-client", $"{address}");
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
            await RunCliExpectingErrorAsync("grpc", $"{address.Port}")
        );
    }

    [Fact]
    public async Task Non_local_host_prints_a_one_line_error()
    {
        // TEST-NET-1 (RFC 5737) is reserved, so this address is never local.
        var (code, line) = await RunCliExpectingErrorAsync(
            "grpc",
            $"{TestPortAllocator.AllocateTcp()}",
            "--host",
            "192.0.2.1"
        );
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
    public async Task Invalid_arguments_print_one_line_and_exit_with_code_2(params string[] arguments) =>
        Assert.Equal(2, (await RunCliExpectingErrorAsync(arguments)).ExitCode);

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
        var (code, output, errors) = await WorkCommandRunner.RunAsync(arguments);
        Assert.Empty(output);
        return (code, Assert.Single(errors));
    }

    private static async Task<(TestChildProcess Server, HostAndPort Address)> StartServerProcessAsync()
    {
        var address = FreeAddress.Allocate();
        var server = WorkCommandRunner.Start("grpc", $"{address.Port}");
        await server.WaitForErrorLineAsync(line => line.Contains("listens on", StringComparison.Ordinal));
        return (server, address);
    }
}
