using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>
/// TLS failures are not transient. If TLS fails with every member, the call fails immediately, and the next call tries
/// to connect again.
/// </summary>
public sealed class UntrustedMemberTests
{
    [Fact]
    public async Task Calls_fail_immediately_when_no_member_is_trusted()
    {
        await using var first = await FakeMember.StartAsync(new FakeCluster());
        await using var second = await FakeMember.StartAsync(new FakeCluster());
        await using var client = ClientHarness.CreateClient(CreateOptionsWithHttpsEndpoints(first, second));
        var orders = client.GetSequence("orders");
        await AssertExplainsTlsFailureAsync(orders.NextAsync().AsTask());
        await AssertExplainsTlsFailureAsync(orders.GetAsync());
        await AssertExplainsTlsFailureAsync(orders.DeleteAsync());

        async Task AssertExplainsTlsFailureAsync(Task call)
        {
            var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => client.SkipBackoffsAsync(call));
            Assert.Contains(MemberCallException.TlsAdvice, failure.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Calls_succeed_when_one_member_is_trusted()
    {
        await using var first = await FakeMember.StartAsync(new FakeCluster());
        await using var second = await FakeMember.StartAsync(new FakeCluster());
        var settings = ClientHarness.CreateSettings(CreateOptionsWithHttpsEndpoints(first));

        // A cleartext endpoint stands for the trusted member. The public options cannot mix the two schemes.
        settings = settings with { Endpoints = [.. settings.Endpoints, new Uri($"http://{second.Address}")] };
        await using var client = new OrdoClient(settings);
        for (var call = 1; call <= 10; call++)
        {
            Assert.Equal(call, await client.SkipBackoffsAsync(client.GetSequence("orders").NextAsync()));
            second.AbortConnections();
        }
    }

    /// <summary>
    /// Creates options with HTTPS endpoints. The members use cleartext, so every TLS handshake fails.
    /// </summary>
    private static OrdoClientOptions CreateOptionsWithHttpsEndpoints(params ReadOnlySpan<FakeMember> members)
    {
        var options = ClientHarness.CreateClientOptions();
        foreach (var member in members)
        {
            options.Endpoints.Add($"https://127.0.0.1:{member.Port}");
        }

        return options;
    }
}
