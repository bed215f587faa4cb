using System.Diagnostics;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>A child process that runs <c>ordo classic sequencer</c> on free ports and in an empty directory.</summary>
internal sealed class SequencerProcess : IAsyncDisposable
{
    private const string ReadyOutputLine = "Sequencer is now accepting connections...";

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
        Address = new HostAndPort("127.0.0.1", port);
        var config = Path.Combine(_temporaryDirectory.Path, "config.py");
        File.WriteAllText(
            config,
            $"HOST = '127.0.0.1'\nsequencer_port = {port}\nstart_port = {port + 1}\nprocess_count = {servers}\n"
        );
        string[] arguments =
        [
            "classic",
            "sequencer",
            "--config",
            config,
            "--data",
            Path.Combine(_temporaryDirectory.Path, "data"),
        ];
        var startedAt = Stopwatch.GetTimestamp();
        _process = ChildProcess.Start(useSeparateProcesses ? [.. arguments, "--processes"] : arguments, line =>
        {
            if (line == ReadyOutputLine)
            {
                _startupTimeCompletionSource.SetResult(Stopwatch.GetElapsedTime(startedAt));
            }
            else if (line.EndsWith("without waiting for this server.", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _skippedServerCount);
            }
        });
    }

    public HostAndPort Address { get; }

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
