namespace Ordo.Server.Tests.Hosting;

/// <summary>A cluster of one real member on real ports.</summary>
public sealed class ListeningMemberFixture : IAsyncLifetime
{
    private readonly TestCluster _cluster = new(1);

    internal int ApiPort => _cluster.MemberConfigEntries[0].ApiPort;

    internal int PeerPort => _cluster.MemberConfigEntries[0].PeerPort;

    internal TestClock Clock => _cluster.Clock;

    internal TestApiClient Api { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        Api = _cluster.CreateApiClient(1);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
