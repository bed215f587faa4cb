using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Primitives;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>How a member connects to a peer.</summary>
public sealed class PeerLinkTests : IDisposable
{
    private static readonly MemberId Peer = new(2);

    private readonly PeerConnectionHandlerTests.FakePeerHost _host = new();
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task Invalid_address_does_not_stop_connection_attempts(string host)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        var port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        DnsEndPoint[] addresses = [new(host, port), new("127.0.0.1", port)];

        await using var link = new PeerLink(Peer, addresses, _host, NullLogger.Instance, TimeProvider.System);

        var cancellation = TestContext.Current.CancellationToken;
        using var accepted = await _listener
            .AcceptAsync(cancellation)
            .AsTask()
            .WaitAsync(Eventually.DefaultTimeout, cancellation);
    }

    [Theory]
    [InlineData("refuses", false)]
    [InlineData("closes", true)]
    [InlineData("stalls", true)]
    public async Task A_peer_is_reachable_if_it_accepts_the_connection(string behavior, bool isReachable)
    {
        var cancellation = TestContext.Current.CancellationToken;
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)_listener.LocalEndPoint!).Port);
        if (behavior != "refuses")
        {
            _listener.Listen();
        }

        var probe = PeerLink.ProbeAsync(address, _host.BeginHandshake(MemberId.None), certificates: null);
        await using var link = new PeerLink(Peer, [address], _host, NullLogger.Instance, TimeProvider.System);
        while (behavior == "closes" && !(probe.IsCompleted && _host.FirstDialFailure.Task.IsCompleted))
        {
            (await _listener.AcceptAsync(cancellation)).Dispose();
        }

        Assert.Equal(isReachable, await _host.FirstDialFailure.Task.WaitAsync(Eventually.DefaultTimeout, cancellation));
        Assert.Equal(isReachable, (await probe).IsReachable);
    }

    public void Dispose() => _listener.Dispose();
}
