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
    [InlineData("refuses", "refused")]
    [InlineData("closes", "closed")]
    [InlineData("stalls", "timed out")]
    public async Task Probe_says_why_a_peer_did_not_answer(string behavior, string error)
    {
        var cancellation = TestContext.Current.CancellationToken;
        _peerListenerSocket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)_peerListenerSocket.LocalEndPoint!).Port);
        if (behavior != "refuses")
        {
            _peerListenerSocket.Listen();
        }

        var probe = PeerLink.ProbeAsync(
            address,
            _fakePeerHost.CreateOutgoingHandshake(MemberId.None),
            certificates: null,
            _clock
        );
        if (behavior != "refuses")
        {
            using var connection = await _peerListenerSocket.AcceptAsync(cancellation);
            await connection.ReceiveAsync(new byte[4096], cancellation);
            if (behavior == "stalls")
            {
                await _clock.SkipUntilAsync(probe);
            }
        }

        Assert.Contains(error, (await probe).Error, StringComparison.Ordinal);
    }

    public void Dispose() => _peerListenerSocket.Dispose();
}
