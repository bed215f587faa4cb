using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Clients;
using Ordo.Systems.Olympics.Commands;
using Ordo.Systems.Shared.Demos;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics;

/// <summary>Shows each feature of the document with three front ends, and then crashes two servers.</summary>
internal sealed class OlympicsDemo(Demo demo, HttpRpcClient http)
{
    private const int FrontEndCount = 3;
    private const int ClientsPerFrontEnd = 2;
    private const int OrderedRequestCount = 200;
    private const int RequestsPerRound = 4;
    private const double ClockToleranceSeconds = 0.001;

    private static readonly TimeSpan PullPeriod = TimeSpan.FromMilliseconds(200);

    private readonly string _dispatcher = $"127.0.0.1:{demo.BasePort}";
    private readonly string _database = $"127.0.0.1:{demo.BasePort + 1}";
    private readonly List<string> _frontEnds =
    [
        .. Enumerable.Range(demo.BasePort + 2, FrontEndCount).Select(port => $"127.0.0.1:{port}"),
    ];
    private readonly Dictionary<string, DemoProcess> _processes = [];

    private List<string> RingServers => [.. _frontEnds, _database];

    public static async Task RunAsync(Demo demo)
    {
        using var http = new HttpRpcClient(DemoRunner.TimeLimit.TotalSeconds);
        await new OlympicsDemo(demo, http).PlayAsync();
    }

    private async Task PlayAsync()
    {
        var initialOffsets = await StartServersAsync();
        await BalanceClientsAsync();
        await ElectLeaderAsync();
        await SynchronizeClocksAsync(initialOffsets);

        await using var cacofonix = new OlympicsClient(_dispatcher, _ => { }, DemoRunner.TimeLimit.TotalSeconds);
        await using var client = new OlympicsClient(_dispatcher, _ => { }, DemoRunner.TimeLimit.TotalSeconds);
        await PullOnDemandAsync(cacofonix, client);
        await PullPeriodicallyAsync(cacofonix, client);

        demo.BeginStep("Clients read from all front ends at once. Every 100th request enters the raffle.");
        await OrderRequestsAsync(OrderedRequestCount);
        await _processes[_dispatcher].ShowLineAsync("Winner of Raffle is (");
        await CrashServersAsync(client);
    }

    /// <summary>Starts all servers, and returns the initial offsets of their clocks.</summary>
    private async Task<List<double>> StartServersAsync()
    {
        demo.BeginStep("Start the dispatcher, three front ends and the database. Each clock has a random offset.");
        StartServer(_dispatcher, "dispatcher", "dispatcher");
        StartServer(_database, "database", "database");
        foreach (var (number, address) in _frontEnds.Index())
        {
            StartServer(address, $"front end {number}", "frontend", $"{number}");
        }

        List<double> offsets = [];
        foreach (var server in RingServers)
        {
            var line = await _processes[server].ShowLineAsync("Initial Offset");
            offsets.Add(double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
        }

        await _processes[_dispatcher].WaitForLineAsync("Running");
        await demo.WaitUntilAsync(async () =>
            (await CallAsync(_dispatcher, "getAllServers"))["servers"]!.AsArray().Count == RingServers.Count
        );
        return offsets;
    }

    private async Task BalanceClientsAsync()
    {
        demo.BeginStep("Six clients ask the dispatcher for a front end.");
        List<string> assigned = [];

        // The dispatcher skips a front end whose heartbeats are late. In that case, the clients ask again.
        await demo.WaitUntilAsync(async () =>
        {
            await Task.WhenAll(assigned.Select(server => CallAsync(_dispatcher, $"releaseServer/{server}")));
            var responses = await Task.WhenAll(
                Enumerable.Range(0, FrontEndCount * ClientsPerFrontEnd).Select(_ => CallAsync(_dispatcher, "getServer"))
            );
            assigned = [.. responses.Select(response => $"{response["server"]}")];
            return IsBalanced();
        });
        demo.Print("dispatcher", string.Join(", ", assigned.Select(server => _processes[server].Participant)));
        demo.Check(IsBalanced(), "Each front end has two clients.");

        bool IsBalanced() =>
            _frontEnds.TrueForAll(frontEnd => assigned.Count(server => server == frontEnd) == ClientsPerFrontEnd);
    }

    private async Task PullOnDemandAsync(OlympicsClient cacofonix, OlympicsClient client)
    {
        demo.BeginStep("Cacofonix reports a gold medal for Gaul, and a client pulls the tally.");
        await cacofonix.AddMedalAsync("Gaul", "Gold", OlympicsCliOptions.ScoreUpdateSecret, demo.Cancellation);
        await CheckGoldMedalAsync(client, "The client sees the medal.");
    }

    private async Task PullPeriodicallyAsync(OlympicsClient cacofonix, OlympicsClient client)
    {
        demo.BeginStep("Cacofonix reports 7 to 3 in the luge. The client's periodic pull fetches the score.");
        await cacofonix.SetScoreAsync(
            "Luge",
            rome: "3",
            gaul: "7",
            OlympicsCliOptions.ScoreUpdateSecret,
            demo.Cancellation
        );
        var lines = new ConcurrentQueue<string>();
        var viewer = new ScoreViewer(client, lines.Enqueue);
        await TaskGroup.RunUntilAnyEndsAsync(
            [
                stop => viewer.PullPeriodicallyAsync(PullPeriod, stop),
                _ => demo.WaitUntilAsync(() => Task.FromResult(lines.Contains("Getting Score for Stone Curling"))),
            ],
            demo.Cancellation
        );
        var luge = lines.SkipWhile(line => line != "Getting Score for Luge").Take(4).ToList();
        luge.ForEach(line => demo.Print("client", line));
        demo.Check(
            luge.Exists(line => line.StartsWith("Gaul : 7 ", StringComparison.Ordinal)),
            "The periodic pull shows the score."
        );
    }

    private async Task ElectLeaderAsync()
    {
        demo.BeginStep("Take the dispatcher's election lock, and send an election around the ring.");
        var starter = _processes[_frontEnds[0]];
        var wholeRing = $"among {RingServers.Count} servers";

        // An election skips a server that responds late, so repeat it until all servers have taken part.
        await demo.WaitUntilAsync(async () =>
        {
            var isComplete = starter.Lines.Any(line => line.EndsWith(wholeRing, StringComparison.Ordinal));
            if (!isComplete && (bool)(await CallAsync(_dispatcher, "getLeaderElectionLock"))["can_lock"]!)
            {
                await CallAsync(_frontEnds[0], "newElection");
            }

            return isComplete;
        });
        var result = await starter.ShowLineAsync(wholeRing);
        demo.Check(
            result.Contains($"chose {_database} ", StringComparison.Ordinal),
            "The idle database has the lowest load and wins."
        );
    }

    private async Task SynchronizeClocksAsync(List<double> initialOffsets)
    {
        demo.BeginStep("The leader averages the clocks with the Berkeley algorithm.");
        List<double> offsets = [];
        await demo.WaitUntilAsync(async () =>
        {
            var responses = await Task.WhenAll(RingServers.Select(server => CallAsync(server, "getClock/0")));
            offsets =
            [
                .. responses.Select(response => double.Parse($"{response["clock"]}", CultureInfo.InvariantCulture)),
            ];
            return offsets.Max() - offsets.Min() < ClockToleranceSeconds;
        });
        demo.Print("offsets", $"{string.Join(", ", initialOffsets)} became {string.Join(", ", offsets)}");
        demo.Check(
            offsets[0] >= initialOffsets.Min() && offsets[0] <= initialOffsets.Max(),
            "All clocks agree on a time between the slowest and the fastest."
        );
    }

    /// <summary>Sends reads until more requests have been ordered, and compares the front ends' orders.</summary>
    private async Task OrderRequestsAsync(int count)
    {
        var orders = await GetOrdersAsync();
        var target = orders.Max(order => order.Count) + count;
        await demo.WaitUntilAsync(async () =>
        {
            var servers = Enumerable.Repeat(_frontEnds, RequestsPerRound).SelectMany(round => round);
            await Task.WhenAll(servers.Select(server => CallAsync(server, "getScore/Luge")));
            return (await GetOrdersAsync()).All(order => order.Count >= target);
        });
        await demo.WaitUntilAsync(async () =>
        {
            orders = await GetOrdersAsync();
            return orders.All(order => order.Count > 0 && order.Count == orders[0].Count);
        });
        foreach (var (server, order) in _frontEnds.Zip(orders))
        {
            demo.Print(
                _processes[server].Participant,
                $"{order.Count} requests, the latest from front ends {order.Senders}"
            );
        }

        demo.Check(orders.All(order => order == orders[0]), "The front ends delivered the requests in the same order.");
    }

    private async Task CrashServersAsync(OlympicsClient client)
    {
        demo.BeginStep("Kill the client's front end and the database. Restart only the database.");
        var frontEnd = client.FrontEndAddress ?? _frontEnds[0];
        _frontEnds.Remove(frontEnd);
        await _processes[frontEnd].KillAsync();
        await _processes[_database].KillAsync();
        StartServer(_database, "database", "database");
        await _processes[_database].WaitForLineAsync("Running");
        await CheckGoldMedalAsync(client, "Another front end serves the client, and the JSON file has kept the medal.");
        await OrderRequestsAsync(RequestsPerRound);
    }

    private async Task CheckGoldMedalAsync(OlympicsClient client, string claim)
    {
        List<string> lines = [];
        await new ScoreViewer(client, lines.Add).PullMedalTallyAsync("Gaul", demo.Cancellation);
        demo.Print("client", $"{lines[^1]} (from {_processes[client.FrontEndAddress!].Participant})");
        demo.Check(lines[^1].StartsWith("Gold =  1 ", StringComparison.Ordinal), claim);
    }

    private Task<(long Count, string Senders)[]> GetOrdersAsync() =>
        Task.WhenAll(
            _frontEnds.Select(async server =>
            {
                var order = (await CallAsync(server, "watch/0"))["status"]!["order"]!;
                return ((long?)order["count"] ?? 0, string.Concat(order["recentSenders"]!.AsArray().GetValues<int>()));
            })
        );

    private void StartServer(string address, string participant, params string[] command)
    {
        string[] ports =
        [
            "--disp_port",
            $"{demo.BasePort}",
            "--db_port",
            $"{demo.BasePort + 1}",
            "--fes_port",
            $"{demo.BasePort + 2}",
        ];
        _processes[address] = demo.Start(
            participant,
            [.. command, .. ports, "--raffle_period", "0.5", "--data", demo.DataDirectory]
        );
    }

    private async Task<JsonObject> CallAsync(string server, string request) =>
        await http.CallAsync(server, request, demo.Cancellation)
        ?? throw new CommandException($"The server at {server} did not respond to {request}.");
}
