using System.Collections.Concurrent;
using System.Text;
using Ordo.Systems.Labs.Broker;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests an in-process worker against two sockets that simulate the broker.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class BrokerWorkerTests
{
    [Fact]
    public async Task Request_is_deferred_until_the_response_has_a_subscriber()
    {
        ZmqProcessHarness.RequireLibzmq();
        using var context = new ZmqContext();
        using var requests = new ZmqSocket(context, ZmqSocketType.XPublisher);
        using var responses = new ZmqSocket(context, ZmqSocketType.Subscriber);
        requests.Bind(ZmqEndpoint.ForTcp("127.0.0.1", 0));
        var outputEndpoint = ZmqEndpoint.ForTcp("127.0.0.1", TestPortAllocator.AllocateTcp());
        var lines = new ConcurrentQueue<string>();
        await using var hosts = new InProcessHostRunner();
        hosts.StartHost(
            new BrokerWorker(
                requests.GetBoundEndpoint(),
                outputEndpoint,
                RequestKeyword.IsPrimeKeyword,
                lines.Enqueue,
                TimeProvider.System
            ),
            worker => worker.Run(),
            worker => worker.Stop()
        );
        var brokerTask = InProcessHostRunner.RunOnDedicatedThread(() =>
        {
            // The first message from the worker is its subscription to "isprime" requests.
            Assert.Equal("\u0001isprime", Encoding.UTF8.GetString(requests.Receive()[0]));
            requests.Send("isprime x"u8);
            requests.Send("isprime 7"u8);
            responses.Subscribe([]);
            responses.Bind(outputEndpoint);
            Assert.Equal("7 is prime", Encoding.UTF8.GetString(responses.Receive()[0]));
        });
        await brokerTask.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
        Assert.Contains("Ignored the request b'isprime x'. Use 'isprime N' or 'gcd A B', with whole numbers.", lines);
    }
}
