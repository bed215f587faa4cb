using Ordo.Systems.Labs.Broker;
using Ordo.Systems.Labs.Broker.ZeroMq;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests an in-process client against two sockets that simulate the broker.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class BrokerClientTests
{
    [Fact]
    public void Stopped_client_reports_IsStopped_even_if_its_input_has_ended()
    {
        ZmqProcessHarness.RequireLibzmq();
        var unreachableEndpoint = ZmqEndpoint.ForTcp("127.0.0.1", 1);
        using var client = CreateClient(unreachableEndpoint, unreachableEndpoint, "");
        client.Stop();
        client.Run();
        Assert.True(client.IsStopRequested);
        Assert.False(client.HasUndeliveredLines);
    }

    [Fact]
    public async Task Waits_for_each_acknowledgment_and_resends_after_reconnecting()
    {
        ZmqProcessHarness.RequireLibzmq();
        using var context = new ZmqContext();
        using var publisher = new ZmqSocket(context, ZmqSocketType.Publisher);
        publisher.Bind(ZmqEndpoint.ForTcp("127.0.0.1", TestPortAllocator.AllocateTcp()));
        var inputEndpoint = ZmqEndpoint.ForTcp("127.0.0.1", TestPortAllocator.AllocateTcp());
        var tooLong = new string('x', ZmqLimits.MaxFrameBytes + 1);
        await using var hosts = new InProcessHostRunner();
        var client = hosts.StartHost(
            CreateClient(inputEndpoint, publisher.GetBoundEndpoint(), $"a\n\n{tooLong}\nb\n"),
            client => client.Run(),
            client => client.Stop()
        );
        using (var first = new ZmqSocket(context, ZmqSocketType.Router))
        {
            first.Bind(inputEndpoint);
            Assert.Equal("1 _ a", BrokerMessageTextNotation.FormatFrames((await ReceiveAsync(first)).Skip(1)));
        }

        using var second = new ZmqSocket(context, ZmqSocketType.Router);
        // libzmq releases a port asynchronously after its socket is closed. Retry until the port can be bound again.
        await Eventually.TrueAsync("the port is free", () => TryBind(second, inputEndpoint));
        var resent = await ReceiveAsync(second);
        Assert.Equal("1 _ a", BrokerMessageTextNotation.FormatFrames(resent.Skip(1)));
        // The client must ignore a reply with another request ID.
        Assert.True(second.TrySend([resent[0], .. BrokerMessageTextNotation.ParseFrames("0 _ late")]));
        Assert.True(second.TrySend([resent[0], .. BrokerMessageTextNotation.ParseFrames("1 _ ack")]));
        Assert.Equal("2 _ b", BrokerMessageTextNotation.FormatFrames((await ReceiveAsync(second)).Skip(1)));
        Assert.True(second.TrySend([resent[0], .. BrokerMessageTextNotation.ParseFrames("2 _ whatever")]));
        await Eventually.TrueAsync("the client exits after its input ends", () => hosts.HaveAllHostsExited);

        // The client did not send one of the input lines, because that line was too long.
        Assert.True(client.HasUndeliveredLines);
        Assert.False(client.IsStopRequested);
    }

    private static BrokerClient CreateClient(string inputEndpoint, string outputEndpoint, string input) =>
        new(
            inputEndpoint,
            outputEndpoint,
            new StringReader(input),
            new ClientConsole(TextWriter.Null, isTerminal: false),
            static _ => { },
            TimeProvider.System,
            Eventually.DefaultTimeout
        );

    private static async Task<byte[][]> ReceiveAsync(ZmqSocket socket)
    {
        byte[][]? message = null;
        await Eventually.TrueAsync("a message arrives", () => (message = socket.TryReceive()) is not null);
        return message!;
    }

    private static bool TryBind(ZmqSocket socket, string endpoint)
    {
        try
        {
            socket.Bind(endpoint);
            return true;
        }
        catch (ZmqException exception) when (exception.Reason == "Address already in use")
        {
            return false;
        }
    }
}
