using Ordo.Systems.Labs.Broker;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>
/// Tests that workers and clients reconnect after they reach a peer with an incompatible socket type. In this case,
/// libzmq does not reconnect by itself.
/// </summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class IncompatiblePeerTests
{
    [Fact]
    public async Task Worker_and_client_reconnect_after_an_incompatible_peer()
    {
        ZmqProcessHarness.RequireLibzmq();
        int[] ports = [.. Enumerable.Range(0, 4).Select(_ => TestPortAllocator.AllocateTcp())];
        string[] endpoints = [.. ports.Select(port => ZmqEndpoint.ForTcp("127.0.0.1", port))];
        using var output = new LineDetectingWriter("7 is prime");
        using var input = new RepeatingLineReader("isprime 7", output.ExpectedLineWrittenTask);
        await using var hosts = new InProcessHostRunner();
        hosts.StartHost(
            new BrokerWorker(
                endpoints[2],
                endpoints[3],
                RequestKeyword.IsPrimeKeyword,
                static _ => { },
                TimeProvider.System
            ),
            worker => worker.Run(),
            worker => worker.Stop()
        );
        hosts.StartHost(
            new BrokerClient(
                endpoints[0],
                endpoints[1],
                input,
                new ClientConsole(output, isTerminal: false),
                static _ => { },
                TimeProvider.System,
                Eventually.DefaultTimeout
            ),
            client => client.Run(),
            client => client.Stop()
        );
        await InProcessHostRunner
            .RunOnDedicatedThread(() => RunIncompatiblePeers(endpoints))
            .WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
        hosts.StartHost(
            new BrokerHost(
                new BrokerEndpoints("127.0.0.1", ports[0], ports[1], ports[2], ports[3]),
                static _ => { },
                TimeProvider.System
            ),
            broker => broker.Run(),
            broker => broker.Stop()
        );
        await output.ExpectedLineWrittenTask.WaitAsync(
            Eventually.DefaultTimeout,
            TestContext.Current.CancellationToken
        );
    }

    /// <summary>
    /// Listens on each endpoint in turn with an incompatible PAIR socket. Closes each socket after it rejects one
    /// connection.
    /// </summary>
    private static void RunIncompatiblePeers(string[] endpoints)
    {
        using var context = new ZmqContext(); // Disposing the context waits until the ports are released.
        foreach (var endpoint in endpoints)
        {
            using var incompatibleSocket = new ZmqSocket(context, ZmqSocketType.Pair);
            using var monitor = new ZmqSocketMonitor(context, incompatibleSocket);
            incompatibleSocket.Bind(endpoint);
            Assert.False(ZmqSocketMonitor.IsConnectedEvent(monitor.EventSocket.Receive()));
        }
    }

    /// <summary>
    /// Console input that repeats one line until <c>stopSignal</c> completes. The first copies may be lost, because a
    /// ZeroMQ publisher drops messages until a subscription arrives. ZeroMQ does not tell the subscriber when that
    /// happens.
    /// </summary>
    private sealed class RepeatingLineReader(string line, Task stopSignal) : TextReader
    {
        private static readonly TimeSpan RepeatInterval = TimeSpan.FromMilliseconds(100);

        private int _remainingRepeatCount = (int)(Eventually.DefaultTimeout / RepeatInterval);

        public override string? ReadLine() =>
            --_remainingRepeatCount < 0 || stopSignal.Wait(RepeatInterval) ? null : line;
    }

    /// <summary>A replacement for console output that signals the test when the expected line is written.</summary>
    private sealed class LineDetectingWriter(string line) : StringWriter
    {
        private readonly TaskCompletionSource _expectedLineSignal = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );

        public Task ExpectedLineWrittenTask => _expectedLineSignal.Task;

        public override void WriteLine(string? value)
        {
            if (value == line)
            {
                _expectedLineSignal.TrySetResult();
            }
        }
    }
}
