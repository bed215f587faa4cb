using System.Globalization;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.FileSystem;

/// <summary>Shows an election, replicated changes, the loss of the leader, and a server that catches up.</summary>
internal sealed class FileSystemDemo(Demo demo)
{
    private const string Host = "127.0.0.1";
    private const int PortsPerServer = 3;
    private const string NewLeaderPrefix = "FOLLOWER: New leader is ";

    private static readonly int[] ServerNumbers = [0, 1, 2];

    private readonly string _configPath = Path.Combine(demo.DataDirectory, "servers.config");
    private readonly SortedDictionary<int, DemoProcess> _runningServers = [];

    /// <summary>The lines that the servers have confirmed as appended to file.txt.</summary>
    private readonly List<string> _appendedLines = [];

    /// <summary>Whether the client has repeated a change that may already have been applied.</summary>
    private bool _hasRepeatedChange;

    public async Task RunAsync()
    {
        demo.BeginStep("Start three servers. Each one holds a bully election when it comes online.");
        await File.WriteAllLinesAsync(_configPath, ServerNumbers.Select(FormatConfigLine), demo.Cancellation);
        await Task.WhenAll(ServerNumbers.Select(StartServerAsync));
        var follower = ChooseFollower(await ShowElectionAsync());

        demo.BeginStep($"A client sends changes to server {follower}, which forwards them to the leader.");
        await ChangeAsync(follower, "create file.txt");
        await AppendAsync(follower, "Lorem ipsum dolor sit amet");
        await AppendAsync(follower, "consectetur adipiscing elit");
        await ChangeAsync(follower, "create old.txt");

        demo.BeginStep("Every server answers reads from its own copy of the file system.");
        await WaitUntilAllServersHaveAsync("old.txt");
        await CheckFilesAsync(existingFile: "old.txt", missingFile: "new.txt");

        var leader = await WaitForLeaderAsync();
        demo.BeginStep($"Kill server {leader}, the leader. The other two hold a new election.");
        await _runningServers[leader].KillAsync();
        _runningServers.Remove(leader);
        follower = ChooseFollower(await ShowElectionAsync());

        demo.BeginStep($"Two of three servers are a quorum, so the client can continue through server {follower}.");
        await AppendAsync(follower, "sed do eiusmod tempor");
        await ChangeAsync(follower, "delete old.txt");
        await ChangeAsync(follower, "create new.txt");
        await WaitUntilAllServersHaveAsync("new.txt");

        demo.BeginStep($"Server {leader} comes online with an empty disk, and receives the new leader's history.");
        Directory.Delete(FilesHost.GetServerDirectory(demo.DataDirectory, leader), recursive: true);
        await StartServerAsync(leader);

        // A server names its leader only after it has caught up, so the check needs no further wait.
        await _runningServers[leader].ShowLineAsync(NewLeaderPrefix);
        await CheckFilesAsync(existingFile: "new.txt", missingFile: "old.txt");
    }

    private static int? GetReportedLeader(DemoProcess server)
    {
        var report = server.Lines.LastOrDefault(line => line.StartsWith(NewLeaderPrefix, StringComparison.Ordinal));
        return report is null ? null : int.Parse(report.AsSpan(NewLeaderPrefix.Length), CultureInfo.InvariantCulture);
    }

    private int GetElectionPort(int server) => demo.BasePort + (server * PortsPerServer);

    private int GetLeaderPort(int server) => GetElectionPort(server) + 1;

    private int GetClientPort(int server) => GetElectionPort(server) + 2;

    private string FormatConfigLine(int server) =>
        $"{server} {Host} {GetElectionPort(server)} {GetLeaderPort(server)} {GetClientPort(server)}";

    private int ChooseFollower(int leader) => _runningServers.Keys.First(server => server != leader);

    private async Task StartServerAsync(int server)
    {
        var process = demo.Start($"server {server}", "server", $"{server}", _configPath, "--data", demo.DataDirectory);
        _runningServers.Add(server, process);
        await process.ShowLineAsync("Sending an election message");
    }

    /// <summary>Waits until all running servers follow the same running server, and returns its number.</summary>
    private async Task<int> WaitForLeaderAsync()
    {
        List<int?> leaders = [];
        await demo.WaitUntilAsync(() =>
        {
            leaders = [.. _runningServers.Values.Select(GetReportedLeader).Distinct()];
            return Task.FromResult(leaders is [{ } leader] && _runningServers.ContainsKey(leader));
        });
        return leaders[0]!.Value;
    }

    private async Task<int> ShowElectionAsync()
    {
        var leader = await WaitForLeaderAsync();
        await _runningServers[leader].ShowLineAsync("I AM THE LEADER");
        foreach (var server in _runningServers.Values)
        {
            await server.ShowLineAsync($"{NewLeaderPrefix}{leader}");
        }

        return leader;
    }

    private async Task AppendAsync(int server, string line)
    {
        await ChangeAsync(server, $"append file.txt {line}");
        _appendedLines.Add(line);
    }

    /// <summary>Sends a change until it is committed. An attempt times out if an election takes too long.</summary>
    private Task ChangeAsync(int server, string command) =>
        demo.WaitUntilAsync(async () =>
        {
            demo.Print("client", command);
            var response = await SendAsync(server, command);
            demo.Print($"server {server}", response.Trim());

            var isOutcomeUnknown = response.Contains("OUTCOME UNKNOWN", StringComparison.Ordinal);
            _hasRepeatedChange |= isOutcomeUnknown;
            return !isOutcomeUnknown && !response.Contains("NO QUORUM", StringComparison.Ordinal);
        });

    /// <summary>Changes are applied in order, so a server that has a file also has all earlier changes.</summary>
    private async Task WaitUntilAllServersHaveAsync(string file)
    {
        foreach (var server in _runningServers.Keys)
        {
            await demo.WaitUntilAsync(async () => await ReadLinesAsync(server, file) is not null);
        }
    }

    private async Task CheckFilesAsync(string existingFile, string missingFile)
    {
        List<string[]> copies = [];
        var haveExpectedFiles = true;
        foreach (var server in _runningServers.Keys)
        {
            var lines = await ReadLinesAsync(server, "file.txt") ?? [];
            demo.Print($"server {server}", $"file.txt: {string.Join(" / ", lines)}");
            copies.Add(lines);
            haveExpectedFiles &= await ReadLinesAsync(server, existingFile) is not null;
            haveExpectedFiles &= await ReadLinesAsync(server, missingFile) is null;
        }

        var areIdentical = copies.TrueForAll(copy => copy.SequenceEqual(copies[0], StringComparer.Ordinal));
        demo.Check(areIdentical, "All three copies of file.txt are identical.");

        var actualLines = _hasRepeatedChange ? copies[0].Distinct(StringComparer.Ordinal) : copies[0];
        demo.CheckEqual(_appendedLines, [.. actualLines], "The file has every confirmed line, in order.");
        demo.Check(haveExpectedFiles, $"Every server has {existingFile}, and none has {missingFile}.");
    }

    /// <summary>Returns the lines of a file, or null if the server does not have that file.</summary>
    private async Task<string[]?> ReadLinesAsync(int server, string file)
    {
        var response = await SendAsync(server, $"read {file}");
        var lines = response.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return response.StartsWith("SERVER: READING FILE", StringComparison.Ordinal) ? lines[1..] : null;
    }

    private Task<string> SendAsync(int server, string command) =>
        FilesClient
            .SendCommandAsync(new HostAndPort(Host, GetClientPort(server)), command)
            .WaitAsync(demo.Cancellation);
}
