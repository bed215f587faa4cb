using System.Text.Json.Serialization;

namespace Ordo.Olympics.Core;

/// <summary>What a server is for; those that elect a leader stand in their ring in this order.</summary>
internal enum ServerTier
{
    FrontEnd,
    Database,
    Dispatcher,
}

/// <summary>A server as all others know it.</summary>
/// <param name="Incarnation">Another one each time that it starts: with the old one its clients are gone.</param>
/// <param name="ClockOffset">How far its clock is from the system's, in seconds.</param>
/// <param name="FrontEndId">Which of the front-ends.</param>
internal sealed record ServerEntry(
    string Address,
    ServerTier Tier,
    long Incarnation,
    double ClockOffset,
    int FrontEndId = 0
)
{
    public int ClientCount { get; init; }
    public bool IsUnresponsive { get; init; }

    /// <summary>How often it said that it is there.</summary>
    public long HeartbeatCount { get; init; }
}

/// <summary>What can happen to the servers.</summary>
[JsonDerivedType(typeof(Heartbeat), "heartbeat")]
[JsonDerivedType(typeof(MarkUnresponsive), "mark-unresponsive")]
[JsonDerivedType(typeof(AssignClientToFrontEnd), "assign-client")]
[JsonDerivedType(typeof(AdjustClientCount), "adjust-client-count")]
[JsonDerivedType(typeof(AcquireElectionLock), "lock")]
[JsonDerivedType(typeof(ReleaseElectionLock), "unlock")]
[JsonDerivedType(typeof(SetLeader), "elect")]
[JsonDerivedType(typeof(SetPushSubscription), "set-subscription")]
[JsonDerivedType(typeof(SetScoreStoreKind), "set-store")]
[JsonDerivedType(typeof(SetScoreDirectory), "set-score-directory")]
internal abstract record RegistryChange
{
    /// <summary>A server is there, as it says every second.</summary>
    public sealed record Heartbeat(ServerEntry Self) : RegistryChange;

    /// <summary>Somebody has heard nothing since its last word.</summary>
    public sealed record MarkUnresponsive(string Address, long HeartbeatCount) : RegistryChange;

    /// <summary>A client comes, and gets the front-end with the fewest, the first where several have as few.</summary>
    /// <param name="Excluded">Those that were tried, and do not answer.</param>
    public sealed record AssignClientToFrontEnd(params IReadOnlyList<string> Excluded) : RegistryChange;

    /// <summary>A client of one front-end has come or gone.</summary>
    public sealed record AdjustClientCount(string Address, int Delta) : RegistryChange;

    /// <summary>Somebody wants to begin an election, which only one may at a time.</summary>
    public sealed record AcquireElectionLock : RegistryChange;

    /// <summary>That election is over, or whoever began it is gone.</summary>
    public sealed record ReleaseElectionLock(long Election) : RegistryChange;

    /// <summary>An election is over: the others are to follow this server's clock.</summary>
    public sealed record SetLeader(string Leader) : RegistryChange;

    /// <summary>A client wants to hear of an event from a front-end, or nothing more where that is null.</summary>
    /// <param name="Client">Where it listens.</param>
    public sealed record SetPushSubscription(string Client, string Event, PushSubscription? Subscription)
        : RegistryChange;

    /// <summary>Sets the store if it is still the expected one. The result is the store in use afterward.</summary>
    public sealed record SetScoreStoreKind(string Store, string? Expected) : RegistryChange;

    /// <summary>The database starts with score files in this directory, or with none.</summary>
    public sealed record SetScoreDirectory(string? Path) : RegistryChange;
}

/// <summary>From where a client hears of an event.</summary>
/// <param name="SinceUpdate">How many scores had been set before.</param>
internal sealed record PushSubscription(string FrontEnd, long SinceUpdate);

/// <summary>
/// All servers of the games: the same list for each of them, so that no dispatcher is needed to keep it.
/// </summary>
internal class RegistryState
{
    private const int MaxSubscribersPerEvent = 1000; // Each costs a request for every change of its event.

    public Dictionary<string, ServerEntry> Servers { get; init; } = [];

    /// <summary>Whose clock the others follow.</summary>
    public string? Leader { get; set; }

    /// <summary>How many elections have begun.</summary>
    public long ElectionCount { get; set; }

    public bool IsElecting { get; set; }

    /// <summary>The <c>--store</c> of the front ends and the database, or null until the first one starts.</summary>
    public string? Store { get; set; }

    /// <summary>The directory of the score files at the database's last start, or null if it had none.</summary>
    public string? ScoreDirectory { get; set; }

    /// <summary>For each event, who wants to hear of it, and from which front-end.</summary>
    public Dictionary<string, Dictionary<string, PushSubscription>> Subscriptions { get; init; } = [];

    /// <summary>Those that are there, but for dispatchers: front-ends by their ports, then the database.</summary>
    public IEnumerable<ServerEntry> Ring =>
        SortInRingOrder(Servers.Values.Where(server => !server.IsUnresponsive && server.Tier != ServerTier.Dispatcher));

    /// <summary>The first of the dispatchers that are there.</summary>
    public string? ActiveDispatcher =>
        SortInRingOrder(Servers.Values.Where(server => !server.IsUnresponsive && server.Tier == ServerTier.Dispatcher))
            .FirstOrDefault()
            ?.Address;

    public static IEnumerable<ServerEntry> SortInRingOrder(IEnumerable<ServerEntry> servers) =>
        servers.OrderBy(server => server.Tier).ThenBy(GetPort).ThenBy(server => server.Address, StringComparer.Ordinal);

    /// <summary>Gives what was asked for, if anything; null when that cannot be had.</summary>
    public string? Apply(RegistryChange command)
    {
        switch (command)
        {
            case RegistryChange.Heartbeat(var self):
                var previous = Servers.GetValueOrDefault(self.Address);
                if (Leader == self.Address && previous?.Incarnation != self.Incarnation)
                {
                    Leader = null; // The leader has restarted, and its new process has won no election.
                }

                Servers[self.Address] = self with
                {
                    ClientCount = previous?.Incarnation == self.Incarnation ? previous.ClientCount : 0,
                    HeartbeatCount = (previous?.HeartbeatCount ?? 0) + 1,
                };
                return null;
            case RegistryChange.MarkUnresponsive(var address, var heartbeats)
                when Servers.GetValueOrDefault(address) is { } server && server.HeartbeatCount == heartbeats:
                Servers[address] = server with { IsUnresponsive = true, ClientCount = 0 };
                return address;
            case RegistryChange.AssignClientToFrontEnd(var excluded):
                var leastLoaded = Ring.Where(server =>
                        server.Tier == ServerTier.FrontEnd && !excluded.Contains(server.Address)
                    )
                    .MinBy(server => server.ClientCount)
                    ?.Address;
                return leastLoaded is null ? null : AdjustClientCount(leastLoaded, 1);
            case RegistryChange.AdjustClientCount(var address, var delta):
                return AdjustClientCount(address, delta);
            case RegistryChange.AcquireElectionLock when !IsElecting:
                IsElecting = true;
                return $"{++ElectionCount}";
            case RegistryChange.ReleaseElectionLock(var election) when election == ElectionCount:
                IsElecting = false;
                return null;
            case RegistryChange.SetLeader(var leader)
                when Servers.TryGetValue(leader, out var elected) && !elected.IsUnresponsive:
                return Leader = leader;
            case RegistryChange.SetPushSubscription(var client, var eventName, var subscription):
                return UpdateSubscription(client, eventName, subscription);
            case RegistryChange.SetScoreStoreKind(var store, var expected):
                Store = Store == expected ? store : Store;
                return Store;
            case RegistryChange.SetScoreDirectory(var path):
                ScoreDirectory = path;
                return null;
            default:
                return null;
        }
    }

    private static int GetPort(ServerEntry server) =>
        int.TryParse(server.Address[(server.Address.LastIndexOf(':') + 1)..], out var port) ? port : 0;

    private string? AdjustClientCount(string address, int delta)
    {
        if (!Servers.TryGetValue(address, out var server) || server.ClientCount + delta < 0)
        {
            return null;
        }

        Servers[address] = server with { ClientCount = server.ClientCount + delta };
        return address;
    }

    private string? UpdateSubscription(string client, string eventName, PushSubscription? subscription)
    {
        var subscribers = Subscriptions.TryGetValue(eventName, out var existing)
            ? existing
            : Subscriptions[eventName] = [];
        subscribers.Remove(client);
        return
            subscription is null
            || (subscribers.Count < MaxSubscribersPerEvent && subscribers.TryAdd(client, subscription))
            ? client
            : null;
    }
}

/// <summary>Finds out who is silent, and which election has stopped. Each server does, so that any may die.</summary>
internal sealed class FailureDetector
{
    private const int HeartbeatTimeoutSeconds = 3; // Seconds.
    private const int ElectionTimeoutSeconds = 10;

    private readonly Dictionary<string, (long Heartbeats, int Seconds)> _heartbeatProgressByAddress = [];
    private (long Election, int Seconds) _electionNumberAndAge;

    /// <summary>Gives what the others are to learn. It is called every second in which the cluster answers.</summary>
    public IReadOnlyList<RegistryChange> TickAndDetectTimeouts(RegistryState state)
    {
        var changes = new List<RegistryChange>();
        foreach (var server in state.Servers.Values.Where(server => !server.IsUnresponsive))
        {
            var (heartbeats, seconds) = _heartbeatProgressByAddress.GetValueOrDefault(server.Address);
            _heartbeatProgressByAddress[server.Address] = (
                server.HeartbeatCount,
                heartbeats == server.HeartbeatCount ? ++seconds : seconds = 0
            );
            if (seconds >= HeartbeatTimeoutSeconds)
            {
                changes.Add(new RegistryChange.MarkUnresponsive(server.Address, server.HeartbeatCount));
            }
        }

        _electionNumberAndAge =
            state.IsElecting && _electionNumberAndAge.Election == state.ElectionCount
                ? (state.ElectionCount, _electionNumberAndAge.Seconds + 1)
                : (state.ElectionCount, 0);
        if (_electionNumberAndAge.Seconds >= ElectionTimeoutSeconds)
        {
            changes.Add(new RegistryChange.ReleaseElectionLock(state.ElectionCount));
        }

        return changes;
    }
}
