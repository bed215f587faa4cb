namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests what happens to a request when the worker that received it crashes.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class WorkerCrashTests
{
    [Fact]
    public async Task Crash_of_the_only_worker_loses_its_request_but_later_ones_succeed()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        var client = harness.StartOrdoProcess("client");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "here", "here");
        await CrashWorkerWithRequestAsync(harness, client, "isprime 7");

        harness.StartOrdoProcess("primer");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "isprime 11", "11 is prime");

        Assert.DoesNotContain("7 is prime", client.OutputLines);
    }

    [Fact]
    public async Task Second_worker_responds_when_the_first_crashes()
    {
        await using var harness = new ZmqProcessHarness();
        await harness.StartBrokerAsync();
        var client = harness.StartOrdoProcess("client");
        harness.StartOrdoProcess("primer");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(client, "isprime 11", "11 is prime");

        await CrashWorkerWithRequestAsync(harness, client, "isprime 7");

        await client.WaitForOutputLineAsync(line => line == "7 is prime");
    }

    /// <summary>Starts a worker that never answers, and kills the worker once it has received the request.</summary>
    private static async Task CrashWorkerWithRequestAsync(
        ZmqProcessHarness harness,
        TestChildProcess client,
        string request
    )
    {
        var worker = harness.StartPythonPeer("stuck");
        await ZmqProcessHarness.ResendLineUntilOutputAppearsAsync(
            client,
            "isprime 2",
            "received isprime 2",
            outputSource: worker
        );
        await ZmqProcessHarness.SendLineAndWaitForOutputAsync(
            client,
            request,
            $"received {request}",
            outputSource: worker
        );
        await worker.KillAndWaitAsync();
    }
}
