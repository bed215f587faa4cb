using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol;

namespace Ordo.Client.Tests.Connections;

public sealed class HostConnectorTests
{
    private static readonly DnsEndPoint Host = new("ordo.test", 7410);
    private static readonly IPAddress[] Addresses = [IPAddress.Parse("127.0.0.2"), IPAddress.Loopback];

    private readonly TestClock _clock = new();

    [Fact]
    public async Task Client_uses_the_second_address_if_the_first_accepts_but_is_frozen()
    {
        Assert.SkipWhen(OperatingSystem.IsMacOS(), "macOS has only one IPv4 loopback address.");
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        using var frozen = new TcpListener(Addresses[0], member.Port);
        frozen.Start();
        var options = ClientHarness.CreateClientOptions();
        options.Endpoints = [$"localhost:{member.Port}"];
        var settings = ClientHarness.CreateSettings(options, clock: _clock) with
        {
            ResolveHost = (_, _) => Task.FromResult(Addresses),
            ConnectionAttemptDelay = HostConnector.DefaultAttemptDelay,
        };
        await using var client = new OrdoClient(settings);

        var call = client.GetSequence("orders").NextAsync().AsTask();
        using var accepted = await frozen.AcceptSocketAsync(TestContext.Current.CancellationToken);
        await _clock.AdvanceToTimerAsync(HostConnector.DefaultAttemptDelay);

        Assert.Equal(1, await call);
    }

    [Fact]
    public async Task Reconnection_starts_at_the_next_address()
    {
        var connector = new HostConnector(_clock);
        List<IPAddress> tried = [];
        for (var i = 0; i < 3; i++)
        {
            await connector.ConnectAsync(Host, Addresses, ConnectAsync, CancellationToken.None);
        }

        Assert.Equal([Addresses[0], Addresses[1], Addresses[0]], tried);

        Task<Stream> ConnectAsync(IPEndPoint endPoint, CancellationToken cancellationToken)
        {
            tried.Add(endPoint.Address);
            return Task.FromResult(Stream.Null);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Refused_connection_does_not_hide_another_error(int refusing)
    {
        await Assert.ThrowsAsync<AuthenticationException>(() =>
            new HostConnector(_clock).ConnectAsync(Host, Addresses, FailAsync, CancellationToken.None)
        );

        Task<Stream> FailAsync(IPEndPoint endPoint, CancellationToken cancellationToken) =>
            Task.FromException<Stream>(
                endPoint.Address.Equals(Addresses[refusing])
                    ? new SocketException((int)SocketError.ConnectionRefused)
                    : new AuthenticationException()
            );
    }
}
