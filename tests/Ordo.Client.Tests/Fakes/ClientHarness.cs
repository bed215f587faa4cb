namespace Ordo.Client.Tests.Fakes;

/// <summary>A cluster of fake members and a client of it, with a clock that runs fast and chance from a seed.</summary>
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

    /// <summary>
    /// Long enough that only a call that is never answered gets there: half a minute of real time on any machine.
    /// </summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(10);

    /// <summary>
    /// A time-out that is to pass: two seconds of real time, so that what is to happen before it does.
    /// </summary>
    public static readonly TimeSpan ShortTimeout = TimeSpan.FromSeconds(40);

    /// <summary>
    /// A stall that is to be noticed soon, for tests in which members leave requests without an answer. Elsewhere a
    /// slow machine is no reason to go on with another member.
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

    /// <summary>Options with which nothing happens because a machine is slow.</summary>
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

    public static OrdoClient CreateClient(
        OrdoClientOptions options,
        Random? random = null,
        AcceleratedClock? clock = null
    )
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
