using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Connections;

/// <summary>
/// Tests that <see cref="OrdoClient.ConnectAsync"/> reports a failed connection promptly, instead of waiting for the
/// 10-minute timeout that these tests configure.
/// </summary>
public sealed class InitialConnectionTests
{
    [Fact]
    public async Task Error_lists_every_endpoint_when_all_refuse_the_connection()
    {
        string[] endpoints =
        [
            $"127.0.0.1:{TestPortAllocator.AllocateTcp()}",
            $"127.0.0.1:{TestPortAllocator.AllocateTcp()}",
        ];
        await using var client = CreateClient(endpoints);
        var failure = await Assert.ThrowsAsync<OrdoUnavailableException>(() => client.ConnectAsync(TimeSpan.Zero));
        Assert.StartsWith(
            $"No member is reachable. {endpoints[0]}, {endpoints[1]}: ",
            failure.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Skips_endpoints_that_refuse_the_connection()
    {
        await using var harness = await ClientHarness.StartAsync();
        var offline = Enumerable.Range(0, 5).Select(_ => $"127.0.0.1:{TestPortAllocator.AllocateTcp()}");
        await using var client = CreateClient([.. offline, harness.FakeMembers[0].Address]);
        await client.ConnectAsync(TimeSpan.Zero);
        Assert.Equal(1, harness.FakeMembers[0].TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Invalid_credentials_are_sent_only_once()
    {
        await using var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        member.UnaryCallErrorSelector = _ => FakeCluster.CreateRpcException(OrdoErrorCode.Unauthenticated);
        var failure = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            harness.Client.ConnectAsync(TimeSpan.FromMinutes(1))
        );
        Assert.Equal((OrdoErrorCode.Unauthenticated, 1), (failure.ErrorCode, member.TotalAcceptedConnectionCount));
    }

    private static OrdoClient CreateClient(string[] endpoints)
    {
        var options = ClientHarness.CreateClientOptions();
        options.Endpoints = endpoints;
        return ClientHarness.CreateClient(options);
    }
}
