using System.Globalization;
using Ordo.Classics.Primary;

namespace Ordo.Classics.Tests.Primary;

/// <summary>A working directory with a configuration, and the real processes that run in it.</summary>
internal sealed class PrimaryCluster : IAsyncDisposable
{
    /// <summary>With this option, a busy machine causes no failover, which could skip an ID.</summary>
    public static readonly string[] LongTimeout = ["--failure-timeout", "60"];

    private const int MaxServers = 5;
    private const int ClientPortOffset = 1000;

    private readonly int _firstClientPort = FreePorts.RangeWithTwins(MaxServers + 1, ClientPortOffset);
    private readonly List<RunningProgram> _programs = [];
    private int _servers;

    public PrimaryCluster() => Configure(servers: 3);

    public TemporaryFolder Folder { get; } = new();

    public int ControllerPort => _firstClientPort + MaxServers;

    public int ClientPort(int server) => _firstClientPort + server - 1;

    public int InternalPort(int server) => ClientPort(server) - ClientPortOffset;

    public static Task WaitForAsync(RunningProgram program, string message) =>
        program.LineAsync(line => line.EndsWith(message, StringComparison.Ordinal), message);

    /// <summary>Returns the log lines without their time and level.</summary>
    public static IEnumerable<string> MessagesOf(RunningProgram program) =>
        program.Output.Select(line => line["[2026-01-01 00:00:00] [INFO ] ".Length..]);

    public static async Task<object?> CallAsync(int port, string method, params object?[] parameters)
    {
        using var client = new XmlRpcClient(new Uri($"http://127.0.0.1:{port}"));
        var call = new XmlRpcCall(method, parameters);
        return await client.CallAsync(call, Until.Limit, TestContext.Current.CancellationToken);
    }

    public void Configure(int servers)
    {
        _servers = servers;
        File.WriteAllText(
            Folder["config.json"],
            $$"""
            {"MASTER_PORT": {{ControllerPort}}, "NO_OF_SERVERS": {{servers}}, "PORT_START_RANGE": {{InternalPort(1)}}}
            """
        );
    }

    /// <summary>Starts the controller and waits until all servers are ready.</summary>
    public async Task<RunningProgram> StartAsync(params string[] options)
    {
        var controller = Track(RunningProgram.Ordo(Folder.Path, ["classic", "primary", .. options]));
        for (var server = 1; server <= _servers; server++)
        {
            await WaitForAsync(controller, $"Server {server} is READY");
        }

        return controller;
    }

    /// <summary>Starts some servers, each in its own process, and waits until they are ready.</summary>
    public async Task<Dictionary<int, RunningProgram>> StartServersAsync(int[] numbers, params string[] options)
    {
        var servers = numbers.ToDictionary(
            number => number,
            number => Track(RunningProgram.Ordo(Folder.Path, ["classic", "primary", "server", $"{number}", .. options]))
        );
        foreach (var (number, server) in servers)
        {
            await WaitForAsync(server, $"Server {number} is READY");
        }

        return servers;
    }

    /// <summary>Starts foreign servers, all in one Python process.</summary>
    public async Task<RunningProgram> StartForeignServersAsync(params int[] numbers)
    {
        string[] arguments = [$"{InternalPort(1)}", $"{_servers}", .. numbers.Select(number => $"{number}")];
        var servers = Track(Python.Start("Primary/foreign_servers.py", [], arguments));
        await WaitForAsync(servers, "listening");
        return servers;
    }

    public async Task<long> GetIdAsync(int server) => (long)(await CallAsync(ClientPort(server), "get_id"))!;

    /// <summary>Runs one Python client for each given server at the same time, and returns all their IDs.</summary>
    public async Task<List<long>> RunPythonClientsAsync(int calls, params int[] servers)
    {
        string[] arguments = [$"{calls}", .. servers.Select(server => $"{ClientPort(server)}")];
        await using var clients = Python.Start("Primary/xmlrpc_clients.py", [], arguments);
        var lines = (await clients.FinishedAsync()).Succeeded();
        var idsByClient = lines.Select(line => line.Split(' ').Select(ParseId).ToList()).ToList();
        Assert.Equal(servers.Length, idsByClient.Count);
        Assert.All(idsByClient, ids => Assert.Equal(ids.Order(), ids));
        return [.. idsByClient.SelectMany(ids => ids).Order()];

        static long ParseId(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    public RunningProgram Track(RunningProgram program)
    {
        _programs.Add(program);
        return program;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.DisposeAsync();
        }

        Folder.Dispose();
    }
}
