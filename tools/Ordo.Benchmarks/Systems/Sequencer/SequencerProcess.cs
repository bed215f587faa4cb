using System.Diagnostics;
using System.Net;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Systems.Sequencer;
using Ordo.Systems.Sequencer.Core;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Sequencer;

/// <summary>A child process that runs the sequencer and its servers on free ports and in an empty directory.</summary>
internal sealed class SequencerProcess : IAsyncDisposable
{
    private readonly TemporaryDirectory _temporaryDirectory = TemporaryDirectory.Create(
        parent: null,
        requireDisk: true
    );
    private readonly TaskCompletionSource<TimeSpan> _startupTimeCompletionSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly ChildProcess _process;
    private int _skippedServerCount;

    public SequencerProcess(int servers, bool useSeparateProcesses)
    {
        var port = LocalPorts.FindFreePortRangeStart(servers + 1);
        Address = new IPEndPoint(IPAddress.Loopback, port);
        var config = Path.Combine(_temporaryDirectory.Path, "config.py");
        File.WriteAllText(config, new SequencerConfig(IPAddress.Loopback, port, port + 1, servers).Format());
        string[] arguments =
        [
            "sequencer",
            "up",
            "--config",
            config,
            "--data",
            Path.Combine(_temporaryDirectory.Path, "data"),
        ];
        var startedAt = Stopwatch.GetTimestamp();
        _process = ChildProcess.Start(
            useSeparateProcesses ? [.. arguments, "--processes"] : arguments,
            line =>
            {
                if (line == SequencerNode.ReadyLine)
                {
                    _startupTimeCompletionSource.SetResult(Stopwatch.GetElapsedTime(startedAt));
                }
                else if (line.EndsWith("catches up.", StringComparison.Ordinal))
                {
                    Interlocked.Increment(ref _skippedServerCount);
                }
            },
            executable: Repository.SystemsExecutablePath
        );
    }

    public IPEndPoint Address { get; }

    /// <summary>
    /// The number of times that the sequencer stopped waiting for an unresponsive server and continued without it. A
    /// measurement is valid only if this count is 0.
    /// </summary>
    public int SkippedServerCount => Volatile.Read(ref _skippedServerCount);

    /// <summary>Waits until the sequencer accepts connections, and returns how long its start took.</summary>
    public async Task<TimeSpan> WaitUntilReadyAsync(CancellationToken stop)
    {
        await Task.WhenAny(_startupTimeCompletionSource.Task, _process.ExitTask).WaitAsync(stop);
        return _startupTimeCompletionSource.Task.IsCompleted
            ? await _startupTimeCompletionSource.Task
            : throw new CommandException("The sequencer did not start.");
    }

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync();
        _process.Dispose();
        _temporaryDirectory.Dispose();
    }
}
