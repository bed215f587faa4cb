using System.Collections.Concurrent;

namespace Ordo.FaultInjector;

/// <summary>A server process that is restarted when it exits, as a service manager would do.</summary>
/// <remarks>Concurrent faults can choose the same host, so a lock makes them take turns.</remarks>
internal sealed class SupervisedProcess(string name, string address, History history, string logPath) : IDisposable
{
    /// <summary>The exit code of a member that cannot start or continue, and has printed the reason.</summary>
    private const int ErrorExitCode = 1;

    private static readonly TimeSpan RestartDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _lock = new(1);
    private readonly TextWriter _log = TextWriter.Synchronized(new StreamWriter(logPath) { AutoFlush = true });
    private readonly ConcurrentQueue<string> _output = new();
    private TestChildProcess? _process;

    /// <summary>The arguments of <c>env</c> for the next start, or null if the server should stay down.</summary>
    public string[]? Command { get; set; }

    /// <summary>Parts of the error messages with which the current faults entitle the server to exit.</summary>
    public ConcurrentBag<string> ExpectedErrors { get; } = [];

    /// <summary>Those of the <see cref="ExpectedErrors"/> with which the server did exit.</summary>
    public ConcurrentBag<string> ObservedErrors { get; } = [];

    /// <summary>Whether the latest process of a member has printed the line that ends its startup.</summary>
    public bool HasStarted => HasPrinted(" listens at ");

    /// <summary>
    /// Runs an action while no other caller can start or stop the process, which is null if it is down.
    /// </summary>
    public async Task WithProcessAsync(Func<TestChildProcess?, Task> action)
    {
        await _lock.WaitAsync();
        try
        {
            await action(_process);
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Stops the process if it is running, and then starts <see cref="Command"/> if there is one.</summary>
    /// <returns>Whether a running process was stopped.</returns>
    public async Task<bool> RestartAsync(Signal signal, Func<Task>? whileDown = null)
    {
        var wasRunning = false;
        await WithProcessAsync(async _ =>
        {
            wasRunning = _process is { HasExited: false };
            await StopAsync(signal);
            await (whileDown?.Invoke() ?? Task.CompletedTask);
            Start();
        });
        return wasRunning;
    }

    public void Dispose()
    {
        _log.Dispose();
        _lock.Dispose();
    }

    /// <summary>Returns whether the latest process has printed a line that contains the text.</summary>
    private bool HasPrinted(string text) => _output.Any(line => line.Contains(text, StringComparison.Ordinal));

    private void Start()
    {
        if (Command is not { } command)
        {
            return;
        }

        _output.Clear();
        Log("--- start");
        string[] arguments = [Network.NamespaceOption(address), "env", .. command];
        _process = TestChildProcess.Start(".", "nsenter", arguments, onLine: Log);
        _ = RestartAfterExitAsync(_process);
    }

    private async Task StopAsync(Signal signal)
    {
        if (_process is not { } process)
        {
            return;
        }

        var wasRunning = !process.HasExited;
        process.Send(signal);
        try
        {
            await process.ExitCodeTask.WaitAsync(ShutdownTimeout);
        }
        catch (TimeoutException)
        {
            history.Add(new Crash(history.Now, $"{name} had not exited {ShutdownTimeout} after the signal {signal}."));
            process.Send(Signal.Kill);
        }

        var exitCode = await process.ExitCodeTask;
        Log($"--- exit code {exitCode}");
        var wasStopped = wasRunning && (exitCode == 0 || exitCode == 128 + (int)signal);
        if (exitCode == ErrorExitCode && ExpectedErrors.FirstOrDefault(HasPrinted) is { } error)
        {
            ObservedErrors.Add(error);
        }
        else if (!wasStopped)
        {
            history.Add(new Crash(history.Now, $"{name} exited with code {exitCode}. See {name}.log."));
        }

        _process = null;
    }

    private async Task RestartAfterExitAsync(TestChildProcess process)
    {
        await using (process)
        {
            await process.ExitCodeTask;
            await Task.Delay(RestartDelay);
            await WithProcessAsync(async current =>
            {
                if (current == process)
                {
                    await StopAsync(Signal.Kill);
                    Start();
                }
            });
        }
    }

    private void Log(string line)
    {
        _output.Enqueue(line);
        _log.WriteLine($"{history.Now, 9:F3} {line}");
    }
}
