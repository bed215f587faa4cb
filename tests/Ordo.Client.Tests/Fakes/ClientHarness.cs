namespace Ordo.Client.Tests.Fakes;

/// <summary>Runs fake members and a client with an accelerated clock and seeded random numbers.</summary>
internal sealed class ClientHarness : IAsyncDisposable
{
    private ClientHarness(FakeCluster cluster, IReadOnlyList<FakeMember> members, OrdoClientOptions options)
    {
        Cluster = cluster;
        FakeMembers = members;
        Client = CreateClient(options, clock: Clock);
    }

    public FakeCluster Cluster { get; }

    public IReadOnlyList<FakeMember> FakeMembers { get; }

    public AcceleratedClock Clock { get; } = new();

    public OrdoClient Client { get; }

    /// <summary>A timeout that expires only if a call gets no response. It lasts 30 seconds of real time.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(10);

    /// <summary>
    /// A timeout that a test expects to expire. It lasts 2 seconds of real time, which leaves time for the steps that
    /// must happen first.
    /// </summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(40);

    /// <summary>
    /// How long the client waits for a silent member before it fails over. Only tests with silent members use this
    /// value. Other tests use <see cref="LongTimeout"/>, so that a slow machine does not cause a failover.
    /// </summary>
    public static readonly TimeSpan ShortStallTimeout = TimeSpan.FromSeconds(5);

    public static async Task<ClientHarness> StartAsync(
        int members = 1,
        Action<OrdoClientOptions>? configure = null,
        TimeSpan? timeout = null
    )
    {
        var cluster = new FakeCluster();
        var started = new List<FakeMember>();
        for (var id = 1; id <= members; id++)
        {
            started.Add(await FakeMember.StartAsync(cluster, id));
        }

        var options = CreateClientOptions(timeout);
        started.ForEach(member => options.Endpoints.Add(member.Address));
        configure?.Invoke(options);
        return new ClientHarness(cluster, started, options);
    }

    /// <summary>Creates options whose default timeouts do not expire on a slow machine.</summary>
    public static OrdoClientOptions CreateClientOptions(
        TimeSpan? timeout = null,
        params ReadOnlySpan<FakeMember> members
    )
    {
        var options = new OrdoClientOptions { Timeout = timeout ?? LongTimeout, StallTimeout = LongTimeout };
        foreach (var member in members)
        {
            options.Endpoints.Add(member.Address);
        }

        return options;
    }

    public static OrdoClient CreateClient(OrdoClientOptions options, Random? random = null, TimeProvider? clock = null)
    {
        var seed = TestSeed.Get();
        var settings = ClientSettings.FromOptions(
            options,
            clock ?? new AcceleratedClock(),
            random ?? new ThreadSafeRandom(seed)
        );
        return new OrdoClient(
            settings with
            {
                ConnectTimeout = LongTimeout,
                ConnectionAttemptDelay = LongTimeout,
                ClusterIdCheckTimeout = LongTimeout,
                CloseSessionTimeout = LongTimeout,
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        foreach (var member in FakeMembers)
        {
            await member.DisposeAsync();
        }
    }
}
