using System.Collections.Concurrent;
using System.Net;
using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>Tests when a client uses TLS, and where it sends its token.</summary>
public sealed class EndpointPolicyTests
{
    [Theory]
    [InlineData("a:1,http://b:2", null, null, "http://a:1/ http://b:2/")]
    [InlineData("a:80,HTTPS://b:2,http://[::1]:3", null, null, "https://a:80/ https://b:2/ https://[::1]:3/")]
    [InlineData("a:1,http://b:2", "ca.pem", null, "https://a:1/ https://b:2/")]
    [InlineData("localhost:1", null, "shop.pem", "https://localhost:1/")]
    public void Any_TLS_setting_applies_to_all_endpoints(
        string endpoints,
        string? ca,
        string? certificate,
        string expected
    )
    {
        var options = new OrdoClientOptions
        {
            Endpoints = endpoints.Split(','),
            CaCertificate = ca,
            Certificate = certificate,
            AllowInsecureToken = true,
        };

        Assert.Equal(expected, string.Join(' ', options.GetEndpointUrls()));
    }

    [Theory]
    [InlineData("127.0.0.2:1,LOCALHOST:1,[::1]:1", true)]
    [InlineData("https://a:1,b:1", true)]
    [InlineData("localhost:1,10.0.0.1:1", false)]
    [InlineData("http://a:1", false)]
    [InlineData("localhost.example:1", false)]
    [InlineData("127.0.0.1.example:1", false)]
    public void Token_needs_TLS_or_loopback_or_the_explicit_option(string endpoints, bool isAllowed)
    {
        var options = new OrdoClientOptions { Endpoints = endpoints.Split(','), Token = "secret" };
        Assert.Equal(isAllowed, ClientSettings.Validate(options).Count == 0);

        options.AllowInsecureToken = true;
        Assert.Empty(ClientSettings.Validate(options));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Discovered_remote_member_is_used_only_with_the_explicit_option(bool isAllowed)
    {
        await using var member = await FakeMember.StartAsync(new FakeCluster());
        member.AdvertisedAddress = "192.0.2.1:7410";
        var options = ClientHarness.CreateClientOptions(member);
        options.Token = "secret";
        options.AllowInsecureToken = isAllowed;
        var clock = new TestClock();
        var settings = ClientHarness.CreateSettings(options, clock: clock);
        var transport = new RecordingTransport(settings);
        await using var client = new OrdoClient(settings, transport);
        await client.GetClusterAsync(TestContext.Current.CancellationToken);

        // After a failure, the client prefers any other member that it knows.
        client.ConnectionManager.Disconnect(client.ConnectionManager.CurrentConnection!, "A test.");
        clock.Advance(TimeSpan.FromSeconds(1));
        await client.GetClusterAsync(TestContext.Current.CancellationToken);

        Assert.Equal(isAllowed, transport.Addresses.Any(address => !address.IsLoopback));
    }

    /// <summary>Records the requested addresses, but always connects to the first endpoint.</summary>
    private sealed class RecordingTransport(ClientSettings settings) : IClientTransport
    {
        public ConcurrentBag<Uri> Addresses { get; } = [];

        public bool SupportsFailover => true;

        public string? ShutdownReason => null;

        public ITransportConnection Connect(Uri address, IPEndPoint? endPoint = null)
        {
            Addresses.Add(address);
            return new NetworkTransport(settings).Connect(settings.Endpoints[0]);
        }
    }
}
