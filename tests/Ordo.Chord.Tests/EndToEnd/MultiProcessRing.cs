using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>A ring that <c>ordo chord up --json</c> has started.</summary>
internal sealed class MultiProcessRing : IAsyncDisposable
{
    private const int PortsPerNode = 10;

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

    /// <summary>The nodes.</summary>
    public IReadOnlyList<string> NodeAddresses { get; }

    /// <summary>Their pages.</summary>
    public IReadOnlyList<string> NodeWebPageUrls { get; }

    /// <summary>Their processes.</summary>
    public IReadOnlyList<int> NodeProcessIds { get; }

    /// <summary>What <c>up</c> has printed.</summary>
    public IReadOnlyList<string> UpCommandOutputLines => _upCommandProcess.OutputLines;

    /// <summary>What <c>up</c> has told on standard error.</summary>
    public IReadOnlyList<string> UpCommandErrorLines => _upCommandProcess.ErrorLines;

    /// <summary>Starts a ring below a folder, on ports nobody listens on.</summary>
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

    /// <summary>Starts a ring in a group of processes of its own, as a shell does in a terminal.</summary>
    public static Task<MultiProcessRing> StartInOwnProcessGroupAsync(string directory, int nodeCount) =>
        FromUpProcessAsync(
            ChordCliRunner.StartProcessGroup(
                directory,
                "up",
                "--json",
                "--nodes",
                $"{nodeCount}",
                "--base-port",
                $"{AllocateBasePort(nodeCount)}"
            )
        );

    /// <summary>A base port with free ones above it.</summary>
    public static int AllocateBasePort(int nodeCount) =>
        TestPortAllocator.AllocateTcpRange(PortsPerNode * (nodeCount + 1));

    /// <summary>Asks it to end, and waits.</summary>
    public Task<int> StopAsync() => _upCommandProcess.TerminateAndWaitAsync();

    /// <summary>What it tells of the end of a process; waits for it.</summary>
    public Task<string> WaitForRestartHintAsync() =>
        _upCommandProcess.WaitForErrorLineAsync(line =>
            line.Contains("this starts it again", StringComparison.Ordinal)
        );

    /// <summary>Presses Ctrl-C, and waits.</summary>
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
