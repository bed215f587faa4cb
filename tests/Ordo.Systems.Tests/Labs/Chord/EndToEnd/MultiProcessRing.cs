using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>A ring that <c>ordo systems chord up --json</c> has started.</summary>
internal sealed class MultiProcessRing : IAsyncDisposable
{
    private const int PortsPerNode = 2;

    private readonly TestChildProcess _upCommandProcess;

    private MultiProcessRing(TestChildProcess upProcess, JsonElement startupJson)
    {
        _upCommandProcess = upProcess;
        NodeAddresses =
        [
            .. startupJson
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("address").GetString()!),
        ];
        NodeWebPageUrls =
        [
            .. startupJson
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("webUrl").GetString()!),
        ];
        NodeProcessIds =
        [
            .. startupJson
                .GetProperty("nodes")
                .EnumerateArray()
                .Select(node => node.GetProperty("processId").GetInt32()),
        ];
    }

    public IReadOnlyList<string> NodeAddresses { get; }

    /// <summary>The addresses of the nodes' web pages.</summary>
    public IReadOnlyList<string> NodeWebPageUrls { get; }

    public IReadOnlyList<int> NodeProcessIds { get; }

    /// <summary>What <c>up</c> has printed.</summary>
    public IReadOnlyList<string> UpCommandOutputLines => _upCommandProcess.OutputLines;

    /// <summary>What <c>up</c> has written to standard error.</summary>
    public IReadOnlyList<string> UpCommandErrorLines => _upCommandProcess.ErrorLines;

    /// <summary>Starts a ring on free ports, with its files under a folder.</summary>
    public static async Task<MultiProcessRing> StartAsync(
        string directory,
        int nodeCount,
        params string[] extraArguments
    )
    {
        string[] arguments =
        [
            "up",
            "--json",
            "--nodes",
            $"{nodeCount}",
            "--base-port",
            $"{AllocateBasePort(nodeCount)}",
            ParentWatcher.ExitOnStdinCloseArgument,
            .. extraArguments,
        ];
        return await FromUpProcessAsync(ChordCliRunner.StartProcess(directory, arguments));
    }

    /// <summary>Starts a ring in its own process group, as an interactive shell does.</summary>
    public static Task<MultiProcessRing> StartInOwnProcessGroupAsync(string directory, int nodeCount) =>
        FromUpProcessAsync(
            ChordCliRunner.StartProcessGroup(
                directory,
                "up",
                "--no-registry",
                "--json",
                "--nodes",
                $"{nodeCount}",
                "--base-port",
                $"{AllocateBasePort(nodeCount)}"
            )
        );

    /// <summary>Reserves a range of free ports for a ring, and returns its base port.</summary>
    public static int AllocateBasePort(int nodeCount) =>
        TestPortAllocator.AllocateTcpRange(PortsPerNode * (nodeCount + 1));

    /// <summary>Requests shutdown and waits for the process to exit.</summary>
    public Task<int> StopAsync() => _upCommandProcess.TerminateAndWaitAsync();

    /// <summary>Waits for the message in which <c>up</c> reports that a child process exited.</summary>
    public Task<string> WaitForRestartHintAsync() =>
        _upCommandProcess.WaitForErrorLineAsync(line => line.Contains("To restart it, run", StringComparison.Ordinal));

    /// <summary>Sends Ctrl-C and waits for the process to exit.</summary>
    public Task<int> InterruptProcessGroupAsync() => _upCommandProcess.InterruptGroupAndWaitAsync();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _upCommandProcess.DisposeAsync();

    private static async Task<MultiProcessRing> FromUpProcessAsync(TestChildProcess upProcess)
    {
        try
        {
            return new MultiProcessRing(
                upProcess,
                JsonDocument.Parse(await upProcess.WaitForOutputLineAsync(_ => true)).RootElement
            );
        }
        catch
        {
            await upProcess.DisposeAsync();
            throw;
        }
    }
}
