using System.Net.Sockets;
using System.Text;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the connection limit and abrupt client disconnects.</summary>
public sealed class ClientConnectionTests
{
    [Fact]
    public async Task Members_limited_to_1024_files_keep_serving_with_1500_idle_clients()
    {
        using var folder = new TemporaryFolder();
        var port = MemberPorts.AllocateBasePort(3);
        await using var up = TestChildProcess.StartShellCommand(
            folder.Path,
            $"ulimit -n 1024; exec ./ordo up --base-port {port}"
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        await up.WaitForErrorLineAsync(line => line.Contains("open file limit is 1024", StringComparison.Ordinal));
        Assert.Single(up.ErrorLines, OrdoServeCluster.IsUnexpectedWarningLogLine);

        var clients = await Task.WhenAll(Enumerable.Range(0, 1500).Select(_ => OpenIdleConnectionAsync(port + 10)));
        await up.WaitForErrorLineAsync(line =>
            line.Contains("The port is at its limit of 182 connections", StringComparison.Ordinal)
        );
        var ids = await TestChildProcess.RunOrdoAsync(
            folder.Path,
            "next",
            "invoices",
            "--count",
            "2",
            "--server",
            $"127.0.0.1:{port + 10}"
        );
        Assert.Equal(["1", "2"], ids.AssertSuccess());
        await Eventually.TrueAsync(
            () => $"at most 182 open connections, not {clients.Count(IsSocketOpen)}",
            () => Task.FromResult(clients.Count(IsSocketOpen) <= 182)
        );
        Array.ForEach(clients, client => client.Dispose());
        Assert.False(up.ExitCodeTask.IsCompleted);
    }

    [Fact]
    public async Task Client_disconnect_during_a_request_logs_no_exception()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(1);
        foreach (var i in Enumerable.Range(0, 20))
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await client.ConnectAsync(
                "127.0.0.1",
                cluster.GetMemberClient(1).ApiPort,
                TestContext.Current.CancellationToken
            );
            var request =
                $"{(i % 2 == 0 ? "PUT /v1/sequences/a" : "POST /v1/sequences/a/next")} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 20\r\nExpect: 100-continue\r\n\r\n";
            await client.SendAsync(Encoding.ASCII.GetBytes(request), TestContext.Current.CancellationToken);
            // After sending "100 Continue", the member waits for the body.
            Assert.NotEqual(0, await client.ReceiveAsync(new byte[100], TestContext.Current.CancellationToken));
            client.LingerState = new LingerOption(enable: i % 4 < 2, seconds: 0); // Reset half of the connections.
        }

        // Shutdown ends all requests, so the log is complete afterward.
        Assert.Equal(0, await cluster.OrdoUpProcess.TerminateAndWaitAsync());
        Assert.DoesNotContain(cluster.OrdoUpProcess.ErrorLines, line =>
            line.Contains("Exception", StringComparison.Ordinal)
        );
    }

    private static bool IsSocketOpen(Socket client)
    {
        // Discard the response, after which only a closed socket is readable.
        while (client.Poll(0, SelectMode.SelectRead))
        {
            if (client.Receive(new byte[1024], SocketFlags.None, out _) == 0)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Opens a connection, sends one request, and leaves the connection open.</summary>
    private static async Task<Socket> OpenIdleConnectionAsync(int port)
    {
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await client.ConnectAsync("127.0.0.1", port, TestContext.Current.CancellationToken);
            await client.SendAsync(
                "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n"u8.ToArray(),
                TestContext.Current.CancellationToken
            );
        }
        catch (SocketException)
        {
            // The member closed the connection because it has reached its connection limit. The test exceeds that limit
            // on purpose, so ignore the error.
        }

        return client;
    }
}
