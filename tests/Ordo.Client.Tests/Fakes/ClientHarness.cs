namespace Ordo.Client.Tests.Fakes;

/// <summary>Runs fake members and a client with seeded random numbers and a clock that stands still.</summary>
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

    public TestClock Clock { get; } = new();

    public OrdoClient Client { get; }

    public int PendingWriteCount => Client.WriteInvoker.Locked(machine => machine.PendingCount);

    /// <summary>The default for all timeouts. It expires only if a test advances the clock that far.</summary>
    public static readonly TimeSpan LongTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A stall timeout that lets the client leave a silent member before the call times out.</summary>
    public static readonly TimeSpan ShortStallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How often the client checks the requests on its streams for timeouts, stalls and retries.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    public static async Task<ClientHarness> StartAsync(int members = 1, Action<OrdoClientOptions>? configure = null)
    {
        var cluster = new FakeCluster();
        var started = new List<FakeMember>();
        for (var id = 1; id <= members; id++)
        {
            started.Add(await FakeMember.StartAsync(cluster, id));
        }

        var options = CreateClientOptions();
        options.ClusterId = cluster.ClusterId;
        started.ForEach(member => options.Endpoints.Add(member.Address));
        configure?.Invoke(options);
        return new ClientHarness(cluster, started, options);
    }

    /// <summary>Creates options with long timeouts and short backoffs.</summary>
    public static OrdoClientOptions CreateClientOptions(params ReadOnlySpan<FakeMember> members)
    {
        var options = new OrdoClientOptions
        {
            Timeout = LongTimeout,
            StallTimeout = LongTimeout,
            MaxBackoff = TickInterval,
        };
        foreach (var member in members)
        {
            options.Endpoints.Add(member.Address);
        }

        return options;
    }

    public static OrdoClient CreateClient(OrdoClientOptions options, Random? random = null, TestClock? clock = null) =>
        new(CreateSettings(options, random, clock));

    public static ClientSettings CreateSettings(
        OrdoClientOptions options,
        Random? random = null,
        TestClock? clock = null
    )
    {
        random ??= new ThreadSafeRandom(TestSeed.Get());
        return ClientSettings.FromOptions(options, clock ?? new TestClock(), random) with
        {
            // A test that skips backoffs would otherwise cause inquiries, and thus connections, at random moments.
            MinSilence = options.StallTimeout / 10,
            ConnectTimeout = LongTimeout,
            ConnectionAttemptDelay = LongTimeout,
            ClusterIdCheckTimeout = LongTimeout,
            CloseSessionTimeout = LongTimeout,
        };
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
