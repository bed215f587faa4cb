using System.Globalization;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;

namespace Ordo.Systems.Olympics.Ring;

/// <summary>Runs <see cref="RingElection"/> and <see cref="BerkeleyClocks"/> over HTTP for one server.</summary>
/// <param name="load">Returns the server's current load. The server with the lowest load becomes the leader.</param>
internal sealed class ElectionAndClockSyncHost(
    ServerRegistry registry,
    ElectionAndClockSettings settings,
    Func<int> load,
    OffsetClock clock,
    HttpRpcClient peerClient,
    Action<string> print
)
{
    private const int MaxQueuedElectionMessages = 16;
    private const int MaxCandidates = 64;
    private const double MaxClockArgumentSeconds = 1e9;

    /// <summary>Smaller clock corrections, in seconds, are rounding errors and are not printed.</summary>
    private const double MinPrintedCorrectionSeconds = 0.001;

    private readonly Channel<IReadOnlyList<ElectionCandidate>> _electionMessageQueue = Channel.CreateBounded<
        IReadOnlyList<ElectionCandidate>
    >(new BoundedChannelOptions(MaxQueuedElectionMessages) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>
    /// The leader's address, from the last announcement of an election winner that this process received.
    /// </summary>
    private string? _announcedLeaderAddress;

    /// <summary>
    /// Whether the result of the next election should be printed, because someone called <c>newElection</c>. The
    /// results of periodic elections are not printed.
    /// </summary>
    private bool _isElectionResultRequested;

    /// <summary>
    /// Whether this server is the leader. This server may have missed the announcement of a newer leader, so the
    /// property also checks the registry.
    /// </summary>
    private bool IsLeader =>
        Volatile.Read(ref _announcedLeaderAddress) == registry.SelfAddress
        && registry.IsCurrent
        && registry.Read(state => state.Leader) == registry.SelfAddress;

    /// <summary>Adds the endpoints of the election and of clock synchronization.</summary>
    public void MapEndpoints(Dictionary<(string, int), RpcHandler> methods)
    {
        methods[("newElection", 0)] = async _ =>
        {
            // Start the election even if the lock is held. In the document, the caller acquires it first.
            await registry.SubmitChangeAsync(new RegistryChange.AcquireElectionLock());
            print($"Election requested at {registry.SelfAddress}");
            Volatile.Write(ref _isElectionResultRequested, true);
            _electionMessageQueue.Writer.TryWrite([]);
            return [];
        };
        methods[("passElection", RpcRouter.AnyArgumentCount)] = OnElectionMessageAsync;
        methods[("coordinatorMessage", 1)] = arguments => OnCoordinatorMessageAsync(arguments[0]);
        methods[("getClock", 1)] = arguments =>
            new(
                new JsonObject
                {
                    ["clock"] = FormatSeconds(clock.MeasureDifferenceToLeader(ParseSeconds(arguments[0]))),
                }
            );
        methods[("setClock", 1)] = RpcRouter.RefuseForeignServerAsync;
        methods[("setClock", 2)] = arguments =>
        {
            AdjustClock(ParseSeconds(arguments[0]), ParseSeconds(arguments[1]));
            return new([]);
        };
    }

    /// <summary>
    /// Starts elections at a fixed interval. Skips an election if it cannot acquire the election lock, which prevents
    /// concurrent elections.
    /// </summary>
    public async Task RunPeriodicElectionsAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(settings.ElectionPeriod);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (await registry.SubmitChangeAsync(new RegistryChange.AcquireElectionLock()) is not null)
            {
                _electionMessageQueue.Writer.TryWrite([]);
            }
        }
    }

    /// <summary>
    /// Forwards each election message to the next server. If a message has traveled around the whole ring, this server
    /// announces the winner instead.
    /// </summary>
    public async Task RunElectionMessageLoopAsync(CancellationToken stop)
    {
        await foreach (var message in _electionMessageQueue.Reader.ReadAllAsync(stop))
        {
            var (next, leader) = RingElection.Receive(message, new ElectionCandidate(registry.SelfAddress, load()));
            if (leader is null)
            {
                await SendElectionToSuccessorAsync(next, stop);
                continue;
            }

            var election = registry.Read(state => state.ElectionCount);
            await Task.WhenAll(
                registry.ElectionRingServers.Select(server =>
                    peerClient.CallAsync(server.Address, $"coordinatorMessage/{leader.Id}", stop)
                )
            );
            if (message[0].Id == registry.SelfAddress && Interlocked.Exchange(ref _isElectionResultRequested, false))
            {
                print(
                    $"Election started by {registry.SelfAddress} chose {leader.Id} with load {leader.Load} among {message.Count} servers"
                );
            }

            await registry.SubmitChangeAsync(new RegistryChange.ReleaseElectionLock(election));
        }
    }

    /// <summary>
    /// Synchronizes the clocks at a fixed interval with the Berkeley algorithm, while this server is the leader.
    /// </summary>
    public async Task RunPeriodicClockSyncAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(settings.ClockSyncPeriod);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (IsLeader)
            {
                await RunClockSyncRoundAsync(stop);
            }
        }
    }

    private static string FormatSeconds(double seconds) => seconds.ToString("0.######", CultureInfo.InvariantCulture);

    private static double ParseSeconds(string text) =>
        UrlPathArguments.ParseDouble(text, -MaxClockArgumentSeconds, MaxClockArgumentSeconds);

    /// <summary>
    /// Parses the candidates of an election. The arguments list all addresses first and then all loads, as in
    /// <c>address1/address2/load1/load2</c>.
    /// </summary>
    private static List<ElectionCandidate> ParseCandidates(string[] arguments)
    {
        var count = arguments.Length / 2;
        if (count is 0 or > MaxCandidates || arguments.Length % 2 != 0)
        {
            throw UrlPathArguments.CreateInvalidRequestError(string.Join('/', arguments));
        }

        var ids = arguments[..count].Select(UrlPathArguments.ParseAddress);
        var loads = arguments[count..].Select(text => (int)UrlPathArguments.ParseInteger(text, int.MaxValue));
        return [.. ids.Zip(loads, (id, candidateLoad) => new ElectionCandidate(id, candidateLoad))];
    }

    private async ValueTask<JsonObject> OnElectionMessageAsync(string[] arguments)
    {
        var candidates = ParseCandidates(arguments);

        // The election needs the current ring and this server's current load.
        await registry.SyncAsync();
        if (!registry.Read(state => candidates.TrueForAll(candidate => state.Servers.ContainsKey(candidate.Id))))
        {
            return await RpcRouter.RefuseForeignServerAsync(arguments);
        }

        _electionMessageQueue.Writer.TryWrite(candidates);
        return [];
    }

    private async ValueTask<JsonObject> OnCoordinatorMessageAsync(string leader)
    {
        var isKnown = registry.Read(state => state.Leader) == leader;
        if (!isKnown && await registry.SubmitChangeAsync(new RegistryChange.SetLeader(leader)) is null)
        {
            throw new RequestFailedException($"No server with address {leader} found");
        }

        var previous = Interlocked.Exchange(ref _announcedLeaderAddress, leader);
        if (leader == registry.SelfAddress && previous != leader)
        {
            print($"I am the leader {leader}");
        }

        return [];
    }

    private async Task SendElectionToSuccessorAsync(IReadOnlyList<ElectionCandidate> message, CancellationToken stop)
    {
        var ids = string.Join('/', message.Select(candidate => candidate.Id));
        var loads = string.Join('/', message.Select(candidate => candidate.Load));
        var ring = registry.ElectionRingServers.Select(server => server.Address).ToList();
        foreach (var successor in RingElection.GetSuccessors(registry.SelfAddress, ring))
        {
            if (
                HttpRpcClient.IsSuccessResponse(
                    await peerClient.CallAsync(successor, $"passElection/{ids}/{loads}", stop)
                )
            )
            {
                return;
            }
        }
    }

    private async Task RunClockSyncRoundAsync(CancellationToken stop)
    {
        var offset = clock.OffsetSeconds;
        var others = registry
            .ElectionRingServers.Select(server => server.Address)
            .Where(address => address != registry.SelfAddress)
            .ToList();
        var responses = await Task.WhenAll(others.Select(address => GetClockDifferenceAsync(address, offset, stop)));
        var reachable = others.Where((_, index) => responses[index] is not null).ToList();
        List<double> differences = [0, .. responses.OfType<double>()];

        var average = BerkeleyClocks.ComputeFaultTolerantAverage(differences, settings.MaxClockSpreadSeconds);
        var request = $"setClock/{FormatSeconds(average)}/{FormatSeconds(offset)}";
        var confirmations = await Task.WhenAll(
            reachable.Select(address => peerClient.CallAsync(address, request, stop))
        );
        AdjustClock(average, offset);

        var anyClockMoved = differences.Exists(difference =>
            Math.Abs(average - difference) > MinPrintedCorrectionSeconds
        );
        if (anyClockMoved && confirmations.Count(HttpRpcClient.IsSuccessResponse) == others.Count)
        {
            print($"All slaves changed with offset {FormatSeconds(average)}");
        }
    }

    /// <summary>
    /// Returns another server's clock minus this server's clock, or null if the other server gives no valid response.
    /// </summary>
    private async Task<double?> GetClockDifferenceAsync(string server, double offset, CancellationToken stop)
    {
        var response = await peerClient.CallAsync(server, $"getClock/{FormatSeconds(offset)}", stop);
        var isNumber = double.TryParse($"{response?["clock"]}", CultureInfo.InvariantCulture, out var difference);
        return isNumber && Math.Abs(difference) < MaxClockArgumentSeconds ? difference : null;
    }

    private void AdjustClock(double average, double leaderOffset)
    {
        var before = clock.OffsetSeconds;
        var after = clock.AdjustToBerkeleyAverage(average, leaderOffset);
        if (Math.Abs(after - before) > MinPrintedCorrectionSeconds)
        {
            print($"Setting new time offset of {registry.SelfAddress} = {FormatSeconds(after)}");
        }
    }
}
