using System.Text.Json.Serialization;

namespace Ordo.Olympics.Core;

/// <summary>What a server is for; those that elect a leader stand in their ring in this order.</summary>
internal enum Tier
{
    FrontEnd,
    Database,
    Dispatcher,
}

/// <summary>A server as all others know it.</summary>
/// <param name="Run">Another one each time that it starts: with the old one its clients are gone.</param>
/// <param name="Offset">How far its clock is from the system's, in seconds.</param>
/// <param name="Number">Which of the front-ends.</param>
internal sealed record ServerEntry(string Address, Tier Tier, long Run, double Offset, int Number = 0)
{
    public int Clients { get; init; }
    public bool IsSilent { get; init; }

    /// <summary>How often it said that it is there.</summary>
    public long Beats { get; init; }
}

/// <summary>What can happen to the servers.</summary>
[JsonDerivedType(typeof(Beat), "beat")]
[JsonDerivedType(typeof(Silence), "silence")]
[JsonDerivedType(typeof(Take), "take")]
[JsonDerivedType(typeof(Count), "count")]
[JsonDerivedType(typeof(Lock), "lock")]
[JsonDerivedType(typeof(Unlock), "unlock")]
[JsonDerivedType(typeof(Elect), "elect")]
[JsonDerivedType(typeof(Listen), "listen")]
[JsonDerivedType(typeof(SetStore), "set-store")]
[JsonDerivedType(typeof(SetScoreDirectory), "set-score-directory")]
internal abstract record ServerChange
{
    /// <summary>A server is there, as it says every second.</summary>
    public sealed record Beat(ServerEntry Self) : ServerChange;

    /// <summary>Somebody has heard nothing since its last word.</summary>
    public sealed record Silence(string Address, long Beats) : ServerChange;

    /// <summary>A client comes, and gets the front-end with the fewest, the first where several have as few.</summary>
    /// <param name="Not">Those that were tried, and do not answer.</param>
    public sealed record Take(params IReadOnlyList<string> Not) : ServerChange;

    /// <summary>A client of one front-end has come or gone.</summary>
    public sealed record Count(string Address, int Change) : ServerChange;

    /// <summary>Somebody wants to begin an election, which only one may at a time.</summary>
    public sealed record Lock : ServerChange;

    /// <summary>That election is over, or whoever began it is gone.</summary>
    public sealed record Unlock(long Election) : ServerChange;

    /// <summary>An election is over: the others are to follow this server's clock.</summary>
    public sealed record Elect(string Leader) : ServerChange;

    /// <summary>A client wants to hear of an event from a front-end, or nothing more where that is null.</summary>
    /// <param name="Client">Where it listens.</param>
    public sealed record Listen(string Client, string Event, Listener? By) : ServerChange;

    /// <summary>Sets the store if it is still the expected one. The result is the store in use afterward.</summary>
    public sealed record SetStore(string Store, string? Expected) : ServerChange;

    /// <summary>The database starts with score files in this directory, or with none.</summary>
    public sealed record SetScoreDirectory(string? Path) : ServerChange;
}

/// <summary>From where a client hears of an event.</summary>
/// <param name="Since">How many scores had been set before.</param>
internal sealed record Listener(string FrontEnd, long Since);

/// <summary>
/// All servers of the games: the same list for each of them, so that no dispatcher is needed to keep it.
/// </summary>
internal class Servers
{
    private const int MaxListeners = 1000; // Each costs a request for every change of its event.

    public Dictionary<string, ServerEntry> All { get; init; } = [];

    /// <summary>Whose clock the others follow.</summary>
    public string? Leader { get; set; }

    /// <summary>How many elections have begun.</summary>
    public long Elections { get; set; }

    public bool IsElecting { get; set; }

    /// <summary>The <c>--store</c> of the front ends and the database, or null until the first one starts.</summary>
    public string? Store { get; set; }

    /// <summary>The directory of the score files at the database's last start, or null if it had none.</summary>
    public string? ScoreDirectory { get; set; }

    /// <summary>For each event, who wants to hear of it, and from which front-end.</summary>
    public Dictionary<string, Dictionary<string, Listener>> Listeners { get; init; } = [];

    /// <summary>Those that are there, but for dispatchers: front-ends by their ports, then the database.</summary>
    public IEnumerable<ServerEntry> Ring =>
        InOrder(All.Values.Where(server => !server.IsSilent && server.Tier != Tier.Dispatcher));

    /// <summary>The first of the dispatchers that are there.</summary>
    public string? Dispatcher =>
        InOrder(All.Values.Where(server => !server.IsSilent && server.Tier == Tier.Dispatcher))
            .FirstOrDefault()
            ?.Address;

    public static IEnumerable<ServerEntry> InOrder(IEnumerable<ServerEntry> servers) =>
        servers.OrderBy(server => server.Tier).ThenBy(Port).ThenBy(server => server.Address, StringComparer.Ordinal);

    /// <summary>Gives what was asked for, if anything; null when that cannot be had.</summary>
    public string? Apply(ServerChange command)
    {
        switch (command)
        {
            case ServerChange.Beat(var self):
                var before = All.GetValueOrDefault(self.Address);
                if (Leader == self.Address && before?.Run != self.Run)
                {
                    Leader = null; // The leader has restarted, and its new process has won no election.
                }

                All[self.Address] = self with
                {
                    Clients = before?.Run == self.Run ? before.Clients : 0,
                    Beats = (before?.Beats ?? 0) + 1,
                };
                return null;
            case ServerChange.Silence(var address, var beats)
                when All.GetValueOrDefault(address) is { } server && server.Beats == beats:
                All[address] = server with { IsSilent = true, Clients = 0 };
                return address;
            case ServerChange.Take(var not):
                var least = Ring.Where(server => server.Tier == Tier.FrontEnd && !not.Contains(server.Address))
                    .MinBy(server => server.Clients)
                    ?.Address;
                return least is null ? null : Change(least, 1);
            case ServerChange.Count(var address, var change):
                return Change(address, change);
            case ServerChange.Lock when !IsElecting:
                IsElecting = true;
                return $"{++Elections}";
            case ServerChange.Unlock(var election) when election == Elections:
                IsElecting = false;
                return null;
            case ServerChange.Elect(var leader) when All.TryGetValue(leader, out var elected) && !elected.IsSilent:
                return Leader = leader;
            case ServerChange.Listen(var client, var game, var by):
                return Listen(client, game, by);
            case ServerChange.SetStore(var store, var expected):
                Store = Store == expected ? store : Store;
                return Store;
            case ServerChange.SetScoreDirectory(var path):
                ScoreDirectory = path;
                return null;
            default:
                return null;
        }
    }

    private static int Port(ServerEntry server) =>
        int.TryParse(server.Address[(server.Address.LastIndexOf(':') + 1)..], out var port) ? port : 0;

    private string? Change(string address, int change)
    {
        if (!All.TryGetValue(address, out var server) || server.Clients + change < 0)
        {
            return null;
        }

        All[address] = server with { Clients = server.Clients + change };
        return address;
    }

    private string? Listen(string client, string game, Listener? by)
    {
        var listeners = Listeners.TryGetValue(game, out var known) ? known : Listeners[game] = [];
        listeners.Remove(client);
        return by is null || (listeners.Count < MaxListeners && listeners.TryAdd(client, by)) ? client : null;
    }
}

/// <summary>Finds out who is silent, and which election has stopped. Each server does, so that any may die.</summary>
internal sealed class Watch
{
    private const int SilentFor = 3; // Seconds.
    private const int ElectionEndsAfter = 10;

    private readonly Dictionary<string, (long Beats, int Seconds)> _heard = [];
    private (long Election, int Seconds) _election;

    /// <summary>Gives what the others are to learn. It is called every second in which the cluster answers.</summary>
    public IReadOnlyList<ServerChange> Tick(Servers now)
    {
        var changes = new List<ServerChange>();
        foreach (var server in now.All.Values.Where(server => !server.IsSilent))
        {
            var (beats, seconds) = _heard.GetValueOrDefault(server.Address);
            _heard[server.Address] = (server.Beats, beats == server.Beats ? ++seconds : seconds = 0);
            if (seconds >= SilentFor)
            {
                changes.Add(new ServerChange.Silence(server.Address, server.Beats));
            }
        }

        _election =
            now.IsElecting && _election.Election == now.Elections
                ? (now.Elections, _election.Seconds + 1)
                : (now.Elections, 0);
        if (_election.Seconds >= ElectionEndsAfter)
        {
            changes.Add(new ServerChange.Unlock(now.Elections));
        }

        return changes;
    }
}
