using System.Net;
using System.Net.Sockets;

namespace Ordo.Systems.Tests.Labs.Primes;

/// <summary>Tests the output, shutdown and errors of the <c>server</c> and <c>client</c> processes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PrimeServerCommandTests
{
    [Theory]
    [InlineData("server", "'ordo systems primes server --help'")]
    [InlineData("server 65536", "PORT must be 1 to 65535, not '65536'")]
    [InlineData("server 5555 --host nowhere", "--host must be an IP address of this machine, not 'nowhere'")]
    [InlineData("server 5555 --workers 1", "--workers must be 2 to 1024, not '1'")]
    [InlineData("client", "'ordo systems primes client --help'")]
    [InlineData("client 5555", "the server must be HOST:PORT")]
    [InlineData("client 127.0.0.1:5555 seven", "Each number must be a signed 64-bit integer, not 'seven'")]
    public async Task Invalid_arguments_exit_with_code_2(string arguments, string expectedError)
    {
        var (code, output, errors) = await SystemsProcess.RunAsync(
            Path.GetTempPath(),
            ["primes", .. arguments.Split(' ')]
        );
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
            "server",
            $"{port}"
        );
        await AssertCommandFailsAsync(
            "ordo: 192.0.2.1 is not an address of this machine. Choose another --host.",
            "server",
            $"{port}",
            "--host",
            "192.0.2.1"
        );
    }

    [Fact]
    public async Task Serves_Python_clients_and_stops_on_Ctrl_C_with_open_connections()
    {
        var address = FreeAddress.Allocate();
        await using var server = StartServerWithTwoWorkers(address.Port);
        await server.WaitForOutputLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
        Assert.Equal(
            ["2 is prime", "10 is not prime", "-7 is not prime", "x invalid input", "9223372036854775783 is prime"],
            await RunPythonClientAsync(address.Port, "2", "10", "-7", "x", "9223372036854775783")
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
        Assert.All(server.OutputLines.Skip(1).SkipLast(3), line =>
            Assert.Matches(@"^\('127\.0\.0\.1', \d+\) (connected|disconnected)$", line)
        );
        Assert.Empty(server.ErrorLines);
        Assert.True(TestPortAllocator.IsTcpPortFree(address.Port));
    }

    [Fact]
    public async Task Workers_survive_garbage_and_resets_and_an_idle_client_occupies_only_one()
    {
        var address = FreeAddress.Allocate();
        await using var server = StartServerWithTwoWorkers(address.Port);
        await server.WaitForOutputLineAsync(line => line.Contains("listens", StringComparison.Ordinal));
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

    [Fact]
    public async Task Client_gives_up_on_a_frozen_server()
    {
        // Like a frozen process, the listener completes TCP handshakes and never responds.
        using var server = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        server.Start();
        await using var client = SystemsProcess.Start(
            Path.GetTempPath(),
            "primes",
            "client",
            $"{server.LocalEndpoint}",
            "--timeout",
            "0.1"
        );

        Assert.Equal(1, await client.WaitForExitAsync());
        Assert.Contains("no result within 0.1 s", Assert.Single(client.ErrorLines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Serves_more_waiting_clients_than_it_has_file_descriptors()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs a long listen backlog");
        var port = TestPortAllocator.AllocateTcp();
        await using var server = SystemsProcess.StartShellCommand(
            Path.GetTempPath(),
            $"ulimit -n 200; exec ./ordo systems primes server {port}"
        );
        await server.WaitForOutputLineAsync(line => line.Contains("listens", StringComparison.Ordinal));

        var clients = Enumerable.Range(0, 300).Select(_ => ConnectClientSocket(port)).ToList();
        foreach (var client in clients)
        {
            client.SendText("7 ");
            client.ExpectText("is prime");
            client.Dispose();
        }

        Assert.Equal(0, await server.TerminateAndWaitAsync());
    }

    private static TestChildProcess StartServerWithTwoWorkers(int port) =>
        SystemsProcess.Start(Path.GetTempPath(), "primes", "server", $"{port}", "--workers", "2");

    private static Socket ConnectClientSocket(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveTimeout = (int)Eventually.DefaultTimeout.TotalMilliseconds,
        };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private static async Task<IReadOnlyList<string>> RunPythonClientAsync(int port, params string[] numbers)
    {
        await using var client = Python.StartScript(
            "Labs/Primes/tcp_peer.py",
            [],
            ["client", "127.0.0.1", $"{port}", .. numbers]
        );
        Assert.Equal(0, await client.WaitForExitAsync());
        return client.OutputLines;
    }

    private static async Task AssertCommandFailsAsync(string expectedError, params string[] arguments)
    {
        var (code, output, errors) = await SystemsProcess.RunAsync(Path.GetTempPath(), ["primes", .. arguments]);
        Assert.Equal((1, expectedError), (code, Assert.Single(errors)));
        Assert.Empty(output);
    }
}
