using System.Net;
using System.Net.Sockets;
using Ordo.Workers.Tests.EndToEnd;

namespace Ordo.Workers.Tests.Tcp;

/// <summary>Tests the output, shutdown and errors of the <c>tcp</c> and <c>tcp-client</c> processes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class TcpPrimeServerCommandTests
{
    [Theory]
    [InlineData("tcp", "'ordo work tcp --help'")]
    [InlineData("tcp x", "PORT must be 1 to 65535, not 'x'")]
    [InlineData("tcp 0", "PORT must be 1 to 65535, not '0'")]
    [InlineData("tcp 65536", "PORT must be 1 to 65535, not '65536'")]
    [InlineData("tcp 7700 --host nowhere", "--host must be an IP address of this machine, not 'nowhere'")]
    [InlineData("tcp 7700 --workers 1", "--workers must be 2 to 1024, not '1'")]
    [InlineData("tcp-client", "'ordo work tcp-client --help'")]
    [InlineData("tcp-client 7700", "the server must be HOST:PORT")]
    [InlineData("tcp-client 127.0.0.1:7700 seven", "Each number must be a signed 64-bit integer, not 'seven'")]
    public async Task Invalid_arguments_exit_with_code_2(string arguments, string expectedError)
    {
        var (code, output, errors) = await WorkCommandRunner.RunAsync(arguments.Split(' '));
        Assert.Equal(2, code);
        Assert.Empty(output);
        Assert.Contains(expectedError, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Port_in_use_and_non_local_host_each_print_a_one_line_error()
    {
        using var listener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        listener.Start();
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        await AssertCommandFailsAsync(
            $"ordo: 127.0.0.1:{port} is taken. Stop the process using it, or choose another port.",
            "tcp",
            $"{port}"
        );
        await AssertCommandFailsAsync(
            "ordo: 192.0.2.1 is not an address of this machine. Choose another --host.",
            "tcp",
            $"{port}",
            "--host",
            "192.0.2.1"
        );
    }

    [Fact]
    public async Task Serves_Python_clients_and_stops_on_Ctrl_C_with_open_connections()
    {
        var address = FreeAddress.Allocate();
        await using var server = WorkCommandRunner.Start("tcp", $"{address.Port}", "--workers", "2");
        await server.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
        Assert.Equal(
            ["2 is prime", "10 is not prime", "-7 is not prime", "x invalid input", "9223372036854775783 is prime"],
            await RunPythonClientAsync("text", address.Port, "2", "10", "-7", "x", "9223372036854775783")
        );

        using var idle = new TcpClient(address.Host, address.Port);
        using var midRequest = new TcpClient(address.Host, address.Port);
        using var queued = new TcpClient(address.Host, address.Port);
        idle.Client.SendText("7 ");
        idle.Client.ExpectText("is prime");
        midRequest.Client.SendText("7 1");
        midRequest.Client.ExpectText("is prime");
        Assert.Equal(0, await server.InterruptAndWaitAsync());
        Assert.Equal(["", "Shutting down", "Done"], server.OutputLines.TakeLast(3));
        Assert.All(server.OutputLines.SkipLast(3), line =>
            Assert.Matches(@"^\('127\.0\.0\.1', \d+\) (connected|disconnected)$", line)
        );
        Assert.Single(server.ErrorLines);
        Assert.True(TestPortAllocator.IsTcpPortFree(address.Port));
    }

    [Fact]
    public async Task Serves_binary_requests_in_full_format_and_stops_on_SIGTERM()
    {
        var address = FreeAddress.Allocate();
        await using var server = WorkCommandRunner.Start("tcp", $"{address.Port}", "--binary", "--full");
        await server.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
        Assert.Equal(
            ["15492781 is prime", "15492810 is not prime"],
            await RunPythonClientAsync("binary", address.Port, "15492781", "15492810")
        );
        Assert.Equal(0, await server.TerminateAndWaitAsync());
        Assert.Equal("Done", server.OutputLines[^1]);
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task Cli_client_gets_responses_from_a_server_process()
    {
        var address = FreeAddress.Allocate();
        await using var server = WorkCommandRunner.Start("tcp", $"{address.Port}");
        await server.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));

        var client = await WorkCommandRunner.RunAsync("tcp-client", $"127.0.0.1:{address.Port}", "2", "10");

        Assert.Equal(["2 is prime", "10 is not prime", "Completed"], client.AssertSuccess().Skip(1));
    }

    [Fact]
    public async Task Default_numbers_and_edge_cases_get_correct_responses()
    {
        var address = FreeAddress.Allocate();
        await using var server = WorkCommandRunner.Start("tcp", $"{address.Port}");
        await server.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));

        var result = await WorkCommandRunner.RunAsync("tcp-client", $"{address}");
        Assert.Equal(
            [.. PrimeClientTests.ExpectedOutputForDefaultNumbers, "Completed"],
            result.AssertSuccess().Skip(1)
        );
        Assert.Equal(
            ["3 is prime", "1 is not prime", "0 is not prime", "9223372036854775807 is not prime"],
            await RunPythonClientAsync("text", address.Port, "3", "1", "0", "9223372036854775807")
        );
    }

    [Fact]
    public async Task Workers_survive_garbage_and_resets_and_an_idle_client_occupies_only_one()
    {
        var address = FreeAddress.Allocate();
        await using var server = WorkCommandRunner.Start("tcp", $"{address.Port}", "--workers", "2");
        await server.WaitForErrorLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
        var random = new Random(TestSeed.Get());
        var garbage = new byte[10_000];
        for (var round = 0; round < 10; round++)
        {
            using var hostile = ConnectClientSocket(address.Port);
            random.NextBytes(garbage);
            hostile.Send(garbage);
            hostile.Receive(new byte[1]); // A worker is now serving this connection.
            hostile.LingerState = new LingerOption(enable: true, seconds: 0);
        }

        using var idle = ConnectClientSocket(address.Port);
        idle.SendText("2 ");
        idle.ExpectText("is prime");
        using var second = ConnectClientSocket(address.Port);
        second.SendText("3 ");
        second.ExpectText("is prime");

        // Both workers are occupied, so the third client is served only after another one has left.
        using var third = ConnectClientSocket(address.Port);
        third.SendText("4 ");
        second.SendText("5 ");
        second.ExpectText("is prime");
        Assert.Equal(0, third.Available);
        second.Close();
        third.ExpectText("is not prime");
    }

    private static Socket ConnectClientSocket(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveTimeout = (int)Eventually.DefaultTimeout.TotalMilliseconds,
        };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private static async Task<IReadOnlyList<string>> RunPythonClientAsync(
        string mode,
        int port,
        params string[] numbers
    )
    {
        await using var client = Python.StartScript("Tcp/tcp_peer.py", [], [mode, "127.0.0.1", $"{port}", .. numbers]);
        Assert.Equal(0, await client.WaitForExitAsync());
        return client.OutputLines;
    }

    private static async Task AssertCommandFailsAsync(string expectedError, params string[] arguments)
    {
        var (code, output, errors) = await WorkCommandRunner.RunAsync(arguments);
        Assert.Equal((1, expectedError), (code, Assert.Single(errors)));
        Assert.Empty(output);
    }
}
