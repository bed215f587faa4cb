using System.Diagnostics;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>A child process that runs <c>ordo classic sequencer</c> on free ports and in an empty directory.</summary>
internal sealed class RunningSequencer : IAsyncDisposable
{
    private const string ReadyLine = "Sequencer is now accepting connections...";

    private readonly TemporaryDirectory _directory = TemporaryDirectory.Create(parent: null, mustBeDisk: true);
    private readonly TaskCompletionSource<TimeSpan> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ChildProcess _process;
    private int _skips;

    public RunningSequencer(int servers, bool inProcesses)
    {
        var port = LocalPorts.FindFree(servers + 1);
        Address = new HostAndPort("127.0.0.1", port);
        var config = Path.Combine(_directory.Path, "config.py");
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
            Path.Combine(_directory.Path, "data"),
        ];
        var started = Stopwatch.GetTimestamp();
        _process = ChildProcess.Start(inProcesses ? [.. arguments, "--processes"] : arguments, line =>
        {
            if (line == ReadyLine)
            {
                _ready.SetResult(Stopwatch.GetElapsedTime(started));
            }
            else if (line.EndsWith("Clients no longer wait for it.", StringComparison.Ordinal))
            {
                Interlocked.Increment(ref _skips);
            }
        });
    }

    public HostAndPort Address { get; }

    /// <summary>How often the sequencer has skipped a server. A valid measurement has no skips.</summary>
    public int Skips => Volatile.Read(ref _skips);

    /// <summary>Waits until the sequencer accepts connections, and returns how long its start took.</summary>
    public async Task<TimeSpan> WaitUntilReadyAsync(CancellationToken stop)
    {
        await Task.WhenAny(_ready.Task, _process.Ended).WaitAsync(stop);
        return _ready.Task.IsCompleted ? await _ready.Task : throw new CommandException("The sequencer did not start.");
    }

    public async ValueTask DisposeAsync()
    {
        await _process.StopAsync();
        _process.Dispose();
        _directory.Dispose();
    }
}
