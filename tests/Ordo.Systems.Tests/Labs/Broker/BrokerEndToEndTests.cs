namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>
/// Tests the ZeroMQ broker with real processes. The peers are Ordo's own commands and independent Python (pyzmq)
/// implementations of the same protocol.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class BrokerEndToEndTests
{
    [Fact]
    public async Task Python_clients_and_workers_work_with_the_Ordo_broker()
    {
        await using var harness = new ZmqProcessHarness();
        var broker = await harness.StartBrokerAsync();
        harness.StartPythonPeer("primer");
        harness.StartPythonPeer("gcd");
        await AssertChatAndWorkerRequestsWorkAsync(
            harness.StartPythonPeer("client"),
            harness.StartOrdoProcess("client")
        );
        await broker.WaitForOutputLineAsync(line => line == "Received request: b'isprime 10'");
        await broker.WaitForOutputLineAsync(line => line == "found keywords");
        await broker.WaitForOutputLineAsync(line => line == "10 is not prime");

        var malformedClient = harness.StartPythonPeer("malformed");
        Assert.Equal("reply ack", await malformedClient.WaitForOutputLineAsync(_ => true));
        Assert.Equal(0, await malformedClient.WaitForExitAsync());
        Assert.Equal(0, await broker.InterruptAndWaitAsync());
    }

    [Fact]
    public async Task Ordo_clients_and_workers_work_with_a_Python_broker()
    {
        await using var harness = new ZmqProcessHarness();
        harness.StartPythonPeer("server");
        harness.StartOrdoProcess("primer");
        harness.StartOrdoProcess("gcd");
        await AssertChatAndWorkerRequestsWorkAsync(
            harness.StartOrdoProcess("client"),
            harness.StartPythonPeer("client")
        );
    }

    [Fact]
    public async Task Broker_runs_without_workers_and_peers_reconnect_after_its_restart()
    {
        await using var harness = new ZmqProcessHarness();
        var client = harness.StartOrdoProcess("client");
        await client.WaitForErrorLineAsync(line => line.Contains("Cannot reach the broker", StringComparison.Ordinal));
        var broker = await harness.StartBrokerAsync();
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "here", "here");
        await client.WriteInputLineAsync("isprime 7");
        await ZmqProcessHarness.SendLineAndWaitForOutputAsync(client, "hello", "hello");

        var primeWorker = harness.StartOrdoProcess("primer");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "isprime 11", "11 is prime");
        await client.WriteInputLineAsync("isprime x");
        await ZmqProcessHarness.SendLineAndWaitForOutputAsync(client, "isprime 12", "12 is not prime");

        await broker.KillAndWaitAsync();
        await client.WriteInputLineAsync("typed while nobody is there");
        broker = await harness.StartBrokerAsync();
        await broker.WaitForOutputLineAsync(line => line == "Received request: b'typed while nobody is there'");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "isprime 13", "13 is prime");

        Assert.Equal(0, await client.InterruptAndWaitAsync());
        Assert.Equal("Terminating client", client.OutputLines[^1]);
        Assert.Equal(0, await primeWorker.InterruptAndWaitAsync());
        Assert.Equal(["Terminating worker"], primeWorker.OutputLines);
    }

    [Fact]
    public async Task A_new_kind_of_worker_needs_no_change_to_the_broker()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        harness.StartPythonPeer("upper");

        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(harness.StartPythonPeer("client"), "upper a", "A");
    }

    [Fact]
    public async Task Client_reports_a_missing_result()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        var client = harness.StartOrdoProcess("client", "--timeout", "0.1");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "here", "here");

        // No worker runs. The broker echoes the last line, which stands in for a worker's result.
        await client.WriteInputLineAsync("isprime 7\nisprime 11\n7 is prime");
        await client.WaitForOutputLineAsync(line => line == "7 is prime");

        Assert.Equal(1, await client.CloseInputAndWaitAsync());
        Assert.Contains("within 0.1 s for 1 of the requests", client.ErrorLines[^1], StringComparison.Ordinal);
    }

    private static async Task AssertChatAndWorkerRequestsWorkAsync(
        TestChildProcess client,
        TestChildProcess otherClient
    )
    {
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "here", "here");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(otherClient, "there", "there");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "isprime 2", "2 is prime");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "gcd 1 1", "gcd for 1 1 is 1");
        foreach (
            var (line, expectedOutput) in new[]
            {
                ("hello", "hello"),
                ("isprime 7", "7 is prime"),
                ("isprime 10", "10 is not prime"),
                ("gcd 12 18", "gcd for 12 18 is 6"),
            }
        )
        {
            var outputTask = otherClient.WaitForOutputLineAsync(text => text == expectedOutput);
            await ZmqProcessHarness.SendLineAndWaitForOutputAsync(client, line, expectedOutput);
            await outputTask;
        }

        foreach (var malformed in new[] { "isprime x", "isprimeabc", "gcd 4" })
        {
            await client.WriteInputLineAsync(malformed);
        }

        await ZmqProcessHarness.SendLineAndWaitForOutputAsync(client, "isprime 19", "19 is prime");
        await ZmqProcessHarness.SendLineAndWaitForOutputAsync(client, "gcd 0 0", "gcd for 0 0 is 0", otherClient);
    }
}
