using System.Globalization;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Raft;

/// <summary>Elects a leader among three servers, suspends it, and kills its successor.</summary>
/// <remarks>
/// One late heartbeat can start an election at any time. No check therefore depends on which server wins, on the number
/// of elections, or on how long a leader lasts.
/// </remarks>
internal sealed class RaftDemo(Demo demo)
{
    private const string Host = "127.0.0.1";
    private const string LeaderPrefix = "I am a leader. Term: ";
    private const string FollowerPrefix = "I am a follower. Term: ";
    private const string SuspendCommand = "suspend 1.5";

    private static readonly int[] ServerIds = [0, 1, 2];

    private readonly Dictionary<int, DemoProcess> _servers = [];

    private string ConfigPath => Path.Combine(demo.DataDirectory, "config.conf");

    public async Task RunAsync()
    {
        var config = ServerIds.Select(id => $"{id} {Host} {demo.BasePort + id}");
        await File.WriteAllLinesAsync(ConfigPath, config, demo.Cancellation);

        await StartMinorityAsync();
        var first = await ElectLeaderAsync();
        var second = await SuspendLeaderAsync(first);
        await KillLeaderAsync(second);

        var victories = _servers.Values.SelectMany(server => server.Lines).Where(IsLeaderLine).ToList();
        demo.Check(victories.Distinct(StringComparer.Ordinal).Count() == victories.Count, "No term had two leaders.");
    }

    private static bool IsStateLine(string line) => line.StartsWith("I am a ", StringComparison.Ordinal);

    private static bool IsLeaderLine(string line) => line.StartsWith(LeaderPrefix, StringComparison.Ordinal);

    private async Task StartMinorityAsync()
    {
        demo.BeginStep("Start one of the three servers in config.conf. Its timer expires, and it asks for votes.");
        var server = StartServer(0);
        await server.WaitForLineAsync("Votes received");

        // The first two states are follower and candidate. The third is the outcome of the election.
        await demo.WaitUntilAsync(() => Task.FromResult(server.Lines.Count(IsStateLine) >= 3));
        var outcome = server.Lines.Where(IsStateLine).ElementAt(2);
        ShowLines(server, server.Lines[0], outcome);
        demo.Check(outcome == $"{FollowerPrefix}1", "A candidate without a majority becomes a follower again.");
    }

    private async Task<Leader> ElectLeaderAsync()
    {
        demo.BeginStep("Start the other two servers, and ask all three for the leader.");
        DemoProcess[] others = [StartServer(1), StartServer(2)];
        foreach (var server in others)
        {
            await server.ShowLineAsync("The server starts at");
        }

        var leader = await WaitForLeaderAsync(ServerIds);
        ShowElection(leader, ServerIds);
        demo.Check(leader.Term > 0, $"Server {leader.Id} won an election, and all servers name it as the leader.");
        return leader;
    }

    private async Task<Leader> SuspendLeaderAsync(Leader suspended)
    {
        demo.BeginStep($"Suspend server {suspended.Id}. The others miss its heartbeats, and hold an election.");
        var leader = suspended;

        // The server may wake up before an election succeeds, or win a later election. It is then suspended again.
        while (leader.Id == suspended.Id)
        {
            demo.Print("client", $"> {SuspendCommand}");
            var error = await ExecuteAsync(suspended.Id, SuspendCommand);
            demo.Check(error is null, error ?? "The server accepted the command.");
            await _servers[suspended.Id].ShowLineAsync("Sleeping for");
            leader = await WaitForLeaderAsync(ServerIds);
        }

        ShowElection(leader, ServerIds);
        demo.Check(
            leader.Term > suspended.Term,
            $"Server {suspended.Id} woke up and follows a leader of a later term."
        );
        return leader;
    }

    private async Task KillLeaderAsync(Leader killed)
    {
        demo.BeginStep($"Kill server {killed.Id}. The remaining two servers are still a majority.");
        await _servers[killed.Id].KillAsync();
        var survivors = ServerIds.Where(id => id != killed.Id).ToArray();
        var leader = await WaitForLeaderAsync(survivors);
        ShowElection(leader, survivors);
        demo.Check(leader.Term > killed.Term, $"Server {leader.Id} leads in a later term.");
    }

    private DemoProcess StartServer(int id)
    {
        _servers[id] = demo.Start($"server {id}", "server", $"{id}", "--config", ConfigPath);
        return _servers[id];
    }

    /// <summary>Waits until the servers agree on a leader, both on their consoles and through GetLeader.</summary>
    private async Task<Leader> WaitForLeaderAsync(int[] ids)
    {
        Leader? leader = null;
        await demo.WaitUntilAsync(async () =>
        {
            leader = FindPrintedLeader(ids);
            if (leader is null)
            {
                return false;
            }

            var responses = await Task.WhenAll(ids.Select(id => ExecuteAsync(id, "getleader")));
            return responses.All(response => response == FormatServer(leader.Id));
        });
        return leader!;
    }

    /// <summary>Returns the leader if all other servers last printed that they are followers in its term.</summary>
    private Leader? FindPrintedLeader(int[] ids)
    {
        var states = ids.Select(id => _servers[id].Lines.LastOrDefault(IsStateLine, "")).ToList();
        var index = states.FindIndex(IsLeaderLine);
        if (index < 0)
        {
            return null;
        }

        var term = long.Parse(states[index].AsSpan(LeaderPrefix.Length), CultureInfo.InvariantCulture);
        var followerCount = states.Count(state => state == $"{FollowerPrefix}{term}");
        return followerCount == ids.Length - 1 ? new Leader(ids[index], term) : null;
    }

    private async Task<string?> ExecuteAsync(int id, string command)
    {
        using var client = new RaftClient();
        await client.ExecuteAsync($"connect {Host} {demo.BasePort + id}", demo.Cancellation);
        return await client.ExecuteAsync(command, demo.Cancellation);
    }

    /// <summary>Shows the lines and the response that <see cref="WaitForLeaderAsync"/> has seen.</summary>
    private void ShowElection(Leader leader, int[] ids)
    {
        ShowLines(_servers[leader.Id], $"I am a candidate. Term: {leader.Term}", $"{LeaderPrefix}{leader.Term}");
        foreach (var id in ids.Where(id => id != leader.Id))
        {
            demo.Print(_servers[id].Participant, $"{FollowerPrefix}{leader.Term}");
        }

        demo.Print("client", "> getleader");
        demo.Print("client", FormatServer(leader.Id));
    }

    private void ShowLines(DemoProcess server, string first, string last)
    {
        foreach (var line in server.Lines.SkipWhile(line => line != first).TakeWhile(line => line != last).Append(last))
        {
            demo.Print(server.Participant, line);
        }
    }

    private string FormatServer(int id) => $"{id} {Host}:{demo.BasePort + id}";

    private sealed record Leader(int Id, long Term);
}
