using System.Text;
using Ordo.Workers.Core.Broker;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>A worker in this process, between two sockets that stand for its broker.</summary>
[Tier(TestTier.Integration)]
public sealed class WorkerHostTests
{
    [Fact]
    public async Task A_request_waits_until_somebody_hears_its_answer()
    {
        await using var room = new Room(); // It skips this where libzmq is not to be had.
        using var context = new ZmqContext();
        using var requests = new ZmqSocket(context, ZmqSocketKind.PublishToKnown);
        using var answers = new ZmqSocket(context, ZmqSocketKind.Subscribe);
        requests.Bind(ZmqEndpoint.Tcp("127.0.0.1", 0));
        var outputs = ZmqEndpoint.Tcp("127.0.0.1", FreePorts.Tcp());
        await using var hosts = new RunningHosts();
        hosts.Start(
            new WorkerHost(requests.LastEndpoint(), outputs, Keyword.IsPrime, static _ => { }, TimeProvider.System),
            worker => worker.Run(),
            worker => worker.Stop()
        );
        var asking = RunningHosts.OnThread(() =>
        {
            Assert.Equal("\u0001isprime", Encoding.UTF8.GetString(requests.Receive()[0])); // It subscribes.
            requests.Send("isprime 7"u8);
            answers.Subscribe([]);
            answers.Bind(outputs);
            Assert.Equal("7 is prime", Encoding.UTF8.GetString(answers.Receive()[0]));
        });
        await asking.WaitAsync(Until.Limit, TestContext.Current.CancellationToken);
    }
}
