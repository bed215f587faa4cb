using System.Globalization;
using Ordo.Systems.PrimarySequencer;

namespace Ordo.Systems.Tests.PrimarySequencer;

/// <summary>A working directory with a configuration, and the real processes that run in it.</summary>
internal sealed class PrimaryBackupClusterHarness : IAsyncDisposable
{
    /// <summary>
    /// The arguments for tests that expect exact IDs. Only a closed connection then counts as a failure, because the
    /// protocols may skip an ID after a timeout.
    /// </summary>
    public static readonly string[] ExactIdArguments = ["--failure-timeout", "60"];

    private const int MaxServers = 5;
    private const int ClientPortOffset = MaxServers;

    private readonly int _firstClientPort = TestPortAllocator.AllocateTcpRange((2 * MaxServers) + 1) + ClientPortOffset;
    private readonly List<TestChildProcess> _processes = [];
    private int _serverCount;

    public PrimaryBackupClusterHarness() => WriteConfigFile(servers: 3);

    public TemporaryFolder WorkingFolder { get; } = new();

    public int ControllerPort => _firstClientPort + MaxServers;

    public int GetClientPort(int server) => _firstClientPort + server - 1;

    public int GetPeerPort(int server) => GetClientPort(server) - ClientPortOffset;

    public static Task WaitForLogMessageAsync(TestChildProcess process, string message) =>
        process.WaitForOutputLineAsync(line => line.EndsWith(message, StringComparison.Ordinal), message);

    /// <summary>Returns the log lines without their time and level.</summary>
    public static IEnumerable<string> GetLogMessages(TestChildProcess process) =>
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
            WorkingFolder["config.json"],
            $$"""
            {"MASTER_PORT": {{ControllerPort}}, "NO_OF_SERVERS": {{servers}}, "PORT_START_RANGE": {{GetPeerPort(1)}},
             "CLIENT_PORT_OFFSET": {{ClientPortOffset}}}
            """
        );
    }

    /// <summary>Starts the controller and waits until all servers are ready.</summary>
    public async Task<TestChildProcess> StartControllerAndServersAsync(params string[] options)
    {
        var controller = TrackProcessForDisposal(
            SystemsProcess.Start(WorkingFolder.Path, ["primary", "up", .. options])
        );
        for (var server = 1; server <= _serverCount; server++)
        {
            await WaitForLogMessageAsync(controller, $"Server {server} is READY");
        }

        return controller;
    }

    /// <summary>Starts some servers, each in its own process, and waits until they are ready.</summary>
    public async Task<Dictionary<int, TestChildProcess>> StartServersAsync(int[] numbers, params string[] options)
    {
        var servers = numbers.ToDictionary(
            number => number,
            number =>
                TrackProcessForDisposal(
                    SystemsProcess.Start(WorkingFolder.Path, ["primary", "server", $"{number}", .. options])
                )
        );
        foreach (var (number, server) in servers)
        {
            await WaitForLogMessageAsync(server, $"Server {number} is READY");
        }

        return servers;
    }

    /// <summary>Starts an XML-RPC server of the kind that the original project uses.</summary>
    public Task StartPythonServerAsync(int port)
    {
        var server = TrackProcessForDisposal(Python.StartScript("PrimarySequencer/xmlrpc_server.py", [], [$"{port}"]));
        return WaitForLogMessageAsync(server, "listening");
    }

    public async Task<long> RequestNextIdAsync(int server) =>
        (long)(await CallXmlRpcAsync(GetClientPort(server), "get_id"))!;

    /// <summary>
    /// Runs one Python client for each given server at the same time. Returns all IDs that the clients received.
    /// </summary>
    public async Task<List<long>> RunPythonClientsAsync(int calls, params int[] servers)
    {
        string[] arguments = [$"{calls}", .. servers.Select(server => $"{GetClientPort(server)}")];
        await using var clients = Python.StartScript("PrimarySequencer/xmlrpc_clients.py", [], arguments);
        var lines = (await clients.WaitForResultAsync()).AssertSuccess();
        var idsByClient = lines.Select(line => line.Split(' ').Select(ParseId).ToList()).ToList();
        Assert.Equal(servers.Length, idsByClient.Count);
        Assert.All(idsByClient, ids => Assert.Equal(ids.Order(), ids));
        return [.. idsByClient.SelectMany(ids => ids).Order()];

        static long ParseId(string text) => long.Parse(text, CultureInfo.InvariantCulture);
    }

    public TestChildProcess TrackProcessForDisposal(TestChildProcess process)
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

        WorkingFolder.Dispose();
    }
}
