using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Ordo.Workers.Tests.ZeroMq;

namespace Ordo.Workers.Tests.EndToEnd;

/// <summary>Tests that each client waits for a result until its timeout, and then reports the failure.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ClientTimeoutTests
{
    [Fact]
    public async Task Tcp_client_gives_up_on_a_frozen_server()
    {
        using var server = StartFrozenServer();
        await using var client = WorkCommandRunner.Start(
            "tcp-client",
            $"{server.LocalEndpoint}",
            "7",
            "--timeout",
            "0.1"
        );

        await AssertFailsAsync(client, "no result for 7 within 0.1 s");
    }

    [Fact]
    public async Task Grpc_client_gives_up_on_a_frozen_server()
    {
        using var server = StartFrozenServer();
        await using var client = WorkCommandRunner.Start("grpc-client", $"{server.LocalEndpoint}", "--timeout", "0.1");
        await client.WriteAndCloseInputAsync("isprime 7\n");

        await AssertFailsAsync(client, "no result within 0.1 s");
    }

    [Fact]
    public async Task ZeroMQ_client_waits_for_a_missing_result_and_then_reports_it()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        var client = harness.StartOrdoProcess("client", "--timeout", "3");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "here", "here");

        // No worker runs. The broker publishes the last line, which stands in for a worker's result.
        await client.WriteInputLineAsync("isprime 7\nisprime 11\n7 is prime");
        await client.WaitForOutputLineAsync(line => line == "7 is prime");
        var stopwatch = Stopwatch.StartNew();
        client.CloseInput();

        await AssertFailsAsync(client, "within 3 s for 1 of the requests");
        Assert.True(stopwatch.Elapsed > TimeSpan.FromSeconds(2.5), $"The client waited only {stopwatch.Elapsed}.");
    }

    /// <summary>Like a frozen process, the listener completes TCP handshakes and never responds.</summary>
    private static TcpListener StartFrozenServer()
    {
        var listener = new TcpListener(IPAddress.Loopback, TestPortAllocator.AllocateTcp());
        listener.Start();
        return listener;
    }

    private static async Task AssertFailsAsync(TestChildProcess client, string error)
    {
        Assert.Equal(1, await client.WaitForExitAsync());
        Assert.Contains(client.ErrorLines, line => line.Contains(error, StringComparison.Ordinal));
    }
}
