using System.Globalization;
using Ordo.Classics.Primary;

namespace Ordo.Classics.Tests.Primary;

/// <summary>A working directory with a configuration, and the real processes that run in it.</summary>
internal sealed class PrimaryClusterHarness : IAsyncDisposable
{
    /// <summary>With this option, a busy machine causes no failover, which could skip an ID.</summary>
    public static readonly string[] LongTimeoutArguments = ["--failure-timeout", "60"];

    private const int MaxServers = 5;
    private const int ClientPortOffset = 1000;

    private readonly int _firstClientPort = FreePorts.AllocatePairedRange(MaxServers + 1, ClientPortOffset);
    private readonly List<TestProcess> _processes = [];
    private int _serverCount;

    public PrimaryClusterHarness() => WriteConfigFile(servers: 3);

    public TemporaryFolder Folder { get; } = new();

    public int ControllerPort => _firstClientPort + MaxServers;

    public int ClientPort(int server) => _firstClientPort + server - 1;

    public int InternalPort(int server) => ClientPort(server) - ClientPortOffset;

    public static Task WaitForLogMessageAsync(TestProcess process, string message) =>
        process.WaitForOutputLineAsync(line => line.EndsWith(message, StringComparison.Ordinal), message);

    /// <summary>Returns the log lines without their time and level.</summary>
    public static IEnumerable<string> GetLogMessages(TestProcess process) =>
        process.OutputLines.Select(line => line["[2026-01-01 00:00:00] [INFO ] ".Length..]);

    public static async Task<object?> CallXmlRpcAsync(int port, string method, params object?[] parameters)
    {
        using var client = new XmlRpcClient(new Uri($"http://127.0.0.1:{port}"));
        var call = new XmlRpcCall(method, parameters);
        return await client.CallAsync(call, Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
    }

    public void WriteConfigFile(int servers)
    {
        _serverCount = servers;
        File.WriteAllText(
            Folder["config.json"],
            $$"""
            {"MASTER_PORT": {{ControllerPort}}, "NO_OF_SERVERS": {{servers}}, "PORT_START_RANGE": {{InternalPort(1)}}}
            """
        );
    }

    /// <summary>Starts the controller and waits until all servers are ready.</summary>
    public async Task<TestProcess> StartControllerAsync(params string[] options)
    {
        var controller = TrackProcess(TestProcess.StartOrdo(Folder.Path, ["classic", "primary", .. options]));
        for (var server = 1; server <= _serverCount; server++)
        {
            await WaitForLogMessageAsync(controller, $"Server {server} is READY");
        }

        return controller;
    }

    /// <summary>Starts some servers, each in its own process, and waits until they are ready.</summary>
    public async Task<Dictionary<int, TestProcess>> StartServersAsync(int[] numbers, params string[] options)
    {
        var servers = numbers.ToDictionary(
            number => number,
            number =>
                TrackProcess(
                    TestProcess.StartOrdo(Folder.Path, ["classic", "primary", "server", $"{number}", .. options])
                )
        );
        foreach (var (number, server) in servers)
        {
            await WaitForLogMessageAsync(server, $"Server {number} is READY");
        }

        return servers;
    }

    /// <summary>Starts legacy servers, all in one Python process.</summary>
    public async Task<TestProcess> StartLegacyServersAsync(params int[] numbers)
    {
        string[] arguments = [$"{InternalPort(1)}", $"{_serverCount}", .. numbers.Select(number => $"{number}")];
        var servers = TrackProcess(Python.StartScript("Primary/legacy_servers.py", [], arguments));
        await WaitForLogMessageAsync(servers, "listening");
        return servers;
    }

    public async Task<long> GetIdAsync(int server) => (long)(await CallXmlRpcAsync(ClientPort(server), "get_id"))!;

    /// <summary>Runs one Python client for each given server at the same time, and returns all their IDs.</summary>
    public async Task<List<long>> RunPythonClientsAsync(int calls, params int[] servers)
    {
        string[] arguments = [$"{calls}", .. servers.Select(server => $"{ClientPort(server)}")];
        await using var clients = Python.StartScript("Primary/xmlrpc_clients.py", [], arguments);
        var lines = (await clients.WaitForResultAsync()).AssertSuccess();
        var idsByClient = lines.Select(line => line.Split(' ').Select(ParseId).ToList()).ToList();
        Assert.Equal(servers.Length, idsByClient.Count);
        Assert.All(idsByClient, ids => Assert.Equal(ids.Order(), ids));
        return [.. idsByClient.SelectMany(ids => ids).Order()];

        static long ParseId(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    public TestProcess TrackProcess(TestProcess process)
    {
        _processes.Add(process);
        return process;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
        {
            await process.DisposeAsync();
        }

        Folder.Dispose();
    }
}
