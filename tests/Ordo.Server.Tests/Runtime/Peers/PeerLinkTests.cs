using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Primitives;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests outbound peer connections.</summary>
public sealed class PeerLinkTests : IDisposable
{
    private static readonly MemberId PeerMemberId = new(2);

    private readonly PeerConnectionHandlerTests.FakePeerHost _fakePeerHost = new();
    private readonly TestClock _clock = new();
    private readonly Socket _peerListenerSocket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task Invalid_address_does_not_stop_connection_attempts(string host)
    {
        _peerListenerSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _peerListenerSocket.Listen();
        var port = ((IPEndPoint)_peerListenerSocket.LocalEndPoint!).Port;
        DnsEndPoint[] addresses = [new(host, port), new("127.0.0.1", port)];

        await using var link = new PeerLink(PeerMemberId, addresses, _fakePeerHost, NullLogger.Instance, _clock);

        var cancellation = TestContext.Current.CancellationToken;
        using var accepted = await _clock.RunUntilAsync(_peerListenerSocket.AcceptAsync(cancellation).AsTask());
    }

    [Theory]
    [InlineData("refuses", false)]
    [InlineData("closes", true)]
    [InlineData("stalls", true)]
    public async Task A_peer_is_reachable_if_it_accepts_the_connection(string behavior, bool isReachable)
    {
        var cancellation = TestContext.Current.CancellationToken;
        _peerListenerSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)_peerListenerSocket.LocalEndPoint!).Port);
        if (behavior != "refuses")
        {
            _peerListenerSocket.Listen();
        }

        var probe = PeerLink.ProbeWithHandshakeAsync(
            address,
            _fakePeerHost.CreateOutgoingHandshake(MemberId.None),
            certificates: null,
            _clock
        );
        await using var link = new PeerLink(PeerMemberId, [address], _fakePeerHost, NullLogger.Instance, _clock);
        if (behavior != "refuses")
        {
            using var first = await AcceptHandshakeAsync();
            using var second = await AcceptHandshakeAsync();
            if (behavior == "stalls")
            {
                await _clock.SkipUntilAsync(Task.WhenAll(probe, _fakePeerHost.ReachableAtFirstDialFailureSource.Task));
            }
        }

        Assert.Equal(
            isReachable,
            await _fakePeerHost.ReachableAtFirstDialFailureSource.Task.WaitAsync(
                Eventually.DefaultTimeout,
                cancellation
            )
        );
        Assert.Equal(isReachable, (await probe).IsReachable);

        async Task<Socket> AcceptHandshakeAsync()
        {
            var connection = await _peerListenerSocket.AcceptAsync(cancellation);
            await connection.ReceiveAsync(new byte[4096], cancellation);
            return connection;
        }
    }

    public void Dispose() => _peerListenerSocket.Dispose();
}
