using System.Net;
using System.Net.Sockets;
using Ordo.Workers.Tests.EndToEnd;

namespace Ordo.Workers.Tests.Tcp;

/// <summary>
/// The verbs as processes: what they print, how they end, and what a call that makes no sense is told.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class TcpCommandTests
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
    [InlineData("tcp-client 127.0.0.1:7700 seven", "a number must be a whole one of 64 bit, not 'seven'")]
    public async Task A_call_that_makes_no_sense_is_exit_code_2(string arguments, string says)
    {
        var (code, output, errors) = await WorkProgram.RunAsync(arguments.Split(' '));
        Assert.Equal(2, code);
        Assert.Empty(output);
        Assert.Contains(says, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_taken_port_and_a_strange_host_are_one_line_each()
    {
        using var taken = new TcpListener(IPAddress.Loopback, FreePorts.Tcp());
        taken.Start();
        var port = ((IPEndPoint)taken.LocalEndpoint).Port;
        await FailsAsync(
            $"ordo: 127.0.0.1:{port} is taken: stop what listens there, or choose another port.",
            "tcp",
            $"{port}"
        );
        await FailsAsync(
            "ordo: 192.0.2.1 is no address of this machine: choose another --host.",
            "tcp",
            $"{port}",
            "--host",
            "192.0.2.1"
        );
    }

    [Fact]
    public async Task Clients_in_python_are_answered_and_ctrl_c_ends_all_with_clients_connected()
    {
        var address = FreeAddress.Take();
        await using var server = WorkProgram.Start("tcp", $"{address.Port}", "--workers", "2");
        await server.ErrorAsync(line => line.Contains("listens", StringComparison.Ordinal));
        Assert.Equal(
            ["2 is prime", "10 is not prime", "-7 is not prime", "x invalid input", "9223372036854775783 is prime"],
            await AskAsync("ask", address.Port, "2", "10", "-7", "x", "9223372036854775783")
        );

        using var silent = new TcpClient(address.Host, address.Port);
        using var typing = new TcpClient(address.Host, address.Port);
        using var waiting = new TcpClient(address.Host, address.Port);
        silent.Client.Say("7 ");
        silent.Client.Hear("is prime");
        typing.Client.Say("7 1");
        typing.Client.Hear("is prime");
        Assert.Equal(0, await server.InterruptAsync());
        Assert.Equal(["", "Shutting down", "Done"], server.Output.TakeLast(3));
        Assert.All(server.Output.SkipLast(3), line =>
            Assert.Matches(@"^\('127\.0\.0\.1', \d+\) (connected|disconnected)$", line)
        );
        Assert.Single(server.Errors);
        Assert.True(FreePorts.IsFree(address.Port));
    }

    [Fact]
    public async Task Numbers_as_bytes_are_answered_in_full_and_a_request_to_end_ends_it()
    {
        var address = FreeAddress.Take();
        await using var server = WorkProgram.Start("tcp", $"{address.Port}", "--binary", "--full");
        await server.ErrorAsync(line => line.Contains("listens", StringComparison.Ordinal));
        Assert.Equal(
            ["15492781 is prime", "15492810 is not prime"],
            await AskAsync("binary", address.Port, "15492781", "15492810")
        );
        Assert.Equal(0, await server.StopAsync());
        Assert.Equal("Done", server.Output[^1]);
    }

    [Fact]
    [Tier(TestTier.Default)]
    public async Task The_command_line_client_gets_its_answers_from_a_server_process()
    {
        var address = FreeAddress.Take();
        await using var server = WorkProgram.Start("tcp", $"{address.Port}");
        await server.ErrorAsync(line => line.Contains("listens", StringComparison.Ordinal));

        var client = await WorkProgram.RunAsync("tcp-client", $"127.0.0.1:{address.Port}", "2", "10");

        Assert.Equal(["2 is prime", "10 is not prime", "Completed"], client.Succeeded().Skip(1));
    }

    [Fact]
    public async Task The_published_list_and_the_edge_cases_get_the_right_answers()
    {
        var address = FreeAddress.Take();
        await using var server = WorkProgram.Start("tcp", $"{address.Port}");
        await server.ErrorAsync(line => line.Contains("listens", StringComparison.Ordinal));

        var published = await WorkProgram.RunAsync("tcp-client", $"{address}");
        Assert.Equal([.. PrimeClientTests.Published, "Completed"], published.Succeeded().Skip(1));
        Assert.Equal(
            ["3 is prime", "1 is not prime", "0 is not prime", "9223372036854775807 is not prime"],
            await AskAsync("ask", address.Port, "3", "1", "0", "9223372036854775807")
        );
    }

    [Fact]
    public async Task Garbage_and_resets_cost_no_worker_and_a_silent_client_occupies_only_its_own()
    {
        var address = FreeAddress.Take();
        await using var server = WorkProgram.Start("tcp", $"{address.Port}", "--workers", "2");
        await server.ErrorAsync(line => line.Contains("listens", StringComparison.Ordinal));
        var random = new Random(TestSeed.Get());
        var garbage = new byte[10_000];
        for (var round = 0; round < 10; round++)
        {
            using var hostile = Connect(address.Port);
            random.NextBytes(garbage);
            hostile.Send(garbage);
            hostile.Receive(new byte[1]); // A worker is now serving this connection.
            hostile.LingerState = new LingerOption(enable: true, seconds: 0);
        }

        using var silent = Connect(address.Port);
        silent.Say("2 ");
        silent.Hear("is prime");
        using var second = Connect(address.Port);
        second.Say("3 ");
        second.Hear("is prime");

        // Both workers are occupied, so the third client is served only after another one has left.
        using var third = Connect(address.Port);
        third.Say("4 ");
        second.Say("5 ");
        second.Hear("is prime");
        Assert.Equal(0, third.Available);
        second.Close();
        third.Hear("is not prime");
    }

    private static Socket Connect(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveTimeout = (int)Until.Limit.TotalMilliseconds,
        };
        socket.Connect(IPAddress.Loopback, port);
        return socket;
    }

    private static async Task<IReadOnlyList<string>> AskAsync(string how, int port, params string[] numbers)
    {
        await using var client = Python.Start("Tcp/tcp_peer.py", [], [how, "127.0.0.1", $"{port}", .. numbers]);
        Assert.Equal(0, await client.ExitAsync());
        return client.Output;
    }

    private static async Task FailsAsync(string says, params string[] arguments)
    {
        var (code, output, errors) = await WorkProgram.RunAsync(arguments);
        Assert.Equal((1, says), (code, Assert.Single(errors)));
        Assert.Empty(output);
    }
}
