using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Ordo.TestSupport;

/// <summary>
/// A child process with captured output. The child ends when the test disposes this object or when the test process
/// exits.
/// </summary>
public sealed class TestChildProcess : IAsyncDisposable
{
    private const int MaxOutputLinesInFailureMessage = 20;

    /// <summary>
    /// Variables with this prefix are not inherited, so that a developer's settings cannot affect a test.
    /// </summary>
    private const string OrdoEnvironmentVariablePrefix = "ORDO_";

    private static readonly ConcurrentDictionary<int, Process> RunningProcesses = new();

    private readonly Process _process;
    private readonly string _commandLine;
    private readonly CapturedOutputLines _standardOutputLines = new();
    private readonly CapturedOutputLines _standardErrorLines = new();
    private int _nextOutputLineIndex;

    /// <summary>
    /// Cleans up child processes when the test process receives SIGTERM, as it does when a test run times out. A
    /// separate handler is needed because .NET does not raise <c>ProcessExit</c> for that signal.
    /// </summary>
    private static readonly PosixSignalRegistration SigtermRegistration = PosixSignalRegistration.Create(
        PosixSignal.SIGTERM,
        _ => KillAllRunningProcesses()
    );

    static TestChildProcess() => AppDomain.CurrentDomain.ProcessExit += (_, _) => KillAllRunningProcesses();

    private TestChildProcess(Process process, string command)
    {
        _process = process;
        _commandLine = command;
        ProcessId = process.Id;
        RunningProcesses[ProcessId] = process;
        process.OutputDataReceived += (_, line) => _standardOutputLines.AddLineOrMarkEnd(line.Data);
        process.ErrorDataReceived += (_, line) => _standardErrorLines.AddLineOrMarkEnd(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        ExitCodeTask = MonitorExitAsync();
    }

    public int ProcessId { get; }

    /// <summary>Completes with the exit code after the process has exited and all its output has been read.</summary>
    public Task<int> ExitCodeTask { get; }

    /// <summary>The lines of its standard output so far.</summary>
    public IReadOnlyList<string> OutputLines => _standardOutputLines.Lines;

    /// <summary>The lines of its standard error so far.</summary>
    public IReadOnlyList<string> ErrorLines => _standardErrorLines.Lines;

    /// <summary>
    /// Starts a program with an open standard input. SIGINT and SIGHUP are reset to their default handling, because the
    /// child would otherwise ignore them when the tests run in the background or under <c>nohup</c>.
    /// </summary>
    public static TestChildProcess Start(
        string workingDirectory,
        string program,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        var startInfo = new ProcessStartInfo("/usr/bin/env", ["--default-signal=INT,HUP", program, .. arguments])
        {
            WorkingDirectory = workingDirectory,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (
            var name in startInfo
                .Environment.Keys.Where(name =>
                    name.StartsWith(OrdoEnvironmentVariablePrefix, StringComparison.Ordinal)
                )
                .ToList()
        )
        {
            startInfo.Environment.Remove(name);
        }

        // A developer's current context must not send the commands of a test to a real cluster.
        startInfo.Environment["ORDO_CONTEXT_FILE"] = Path.Combine(startInfo.WorkingDirectory, "contexts.json");

        foreach (var (name, value) in environment ?? new Dictionary<string, string>())
        {
            startInfo.Environment[name] = value;
        }

        var command = string.Join(' ', [program, .. arguments]);
        try
        {
            return new TestChildProcess(Process.Start(startInfo)!, command);
        }
        catch (Win32Exception failure)
        {
            throw new TestSetupException($"Could not start '{command}': {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Starts a program in a new process group, so that <see cref="InterruptGroupAndWaitAsync"/> signals the program
    /// and its descendants, but not the test process.
    /// </summary>
    public static TestChildProcess StartInNewProcessGroup(
        string workingDirectory,
        string program,
        params IReadOnlyList<string> arguments
    ) => Start(workingDirectory, "/usr/bin/setsid", [program, .. arguments]);

    /// <summary>Starts <c>ordo</c> with some arguments in a working folder.</summary>
    public static TestChildProcess StartOrdo(string workingDirectory, params IReadOnlyList<string> arguments) =>
        Start(workingDirectory, Repository.OrdoExecutablePath, arguments);

    /// <summary>
    /// Starts a shell command, with <c>./ordo</c> replaced by <see cref="Repository.OrdoExecutablePath"/>.
    /// </summary>
    public static TestChildProcess StartShellCommand(
        string workingDirectory,
        string line,
        IReadOnlyDictionary<string, string>? environment = null
    ) =>
        Start(
            workingDirectory,
            "/bin/sh",
            ["-c", line.Replace("./ordo", Repository.OrdoExecutablePath, StringComparison.Ordinal)],
            environment
        );

    /// <summary>Runs <c>ordo</c> and waits for it to exit.</summary>
    public static Task<ProcessResult> RunOrdoAsync(string workingDirectory, params IReadOnlyList<string> arguments) =>
        RunAsync(workingDirectory, Repository.OrdoExecutablePath, arguments);

    /// <summary>Runs a program with the given standard input and waits for it to exit.</summary>
    public static async Task<ProcessResult> RunAsync(
        string workingDirectory,
        string program,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        string input = ""
    )
    {
        await using var process = Start(workingDirectory, program, arguments, environment);
        await process.WriteAndCloseInputAsync(input);
        return await process.WaitForResultAsync();
    }

    /// <summary>
    /// Throws a <see cref="TestSetupException"/> if the program has reported that its port is in use. Call this method
    /// only if the program failed on its first start with newly allocated ports. After a restart, a port conflict can
    /// indicate a bug and must fail the test.
    /// </summary>
    public void ThrowIfReportedPortInUse()
    {
        if (ErrorLines.FirstOrDefault(line => line.Contains(" is taken", StringComparison.Ordinal)) is { } error)
        {
            throw new TestSetupException($"'{_commandLine}' could not listen: {error}");
        }
    }

    public Task WriteInputLineAsync(string line) => _process.StandardInput.WriteLineAsync(line);

    /// <summary>Writes the text to the process's standard input, and then closes the input.</summary>
    public async Task WriteAndCloseInputAsync(string input)
    {
        await _process.StandardInput.WriteAsync(input);
        CloseInput();
    }

    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Waits for the first line of standard output that satisfies the predicate.</summary>
    public async Task<string> WaitForOutputLineAsync(
        Func<string, bool> predicate,
        [CallerArgumentExpression(nameof(predicate))] string description = ""
    ) => (await WaitForLineAsync(_standardOutputLines, 0, predicate, description)).Line;

    /// <summary>Waits for the first line of standard error that satisfies the predicate.</summary>
    public async Task<string> WaitForErrorLineAsync(
        Func<string, bool> predicate,
        [CallerArgumentExpression(nameof(predicate))] string description = ""
    ) => (await WaitForLineAsync(_standardErrorLines, 0, predicate, description)).Line;

    /// <summary>
    /// Waits for the next line of standard output that satisfies the predicate. Each call continues after the line that
    /// the previous call returned.
    /// </summary>
    public async Task<string> WaitForNextOutputLineAsync(
        Func<string, bool> predicate,
        [CallerArgumentExpression(nameof(predicate))] string description = ""
    )
    {
        var (line, nextIndex) = await WaitForLineAsync(
            _standardOutputLines,
            _nextOutputLineIndex,
            predicate,
            description
        );
        _nextOutputLineIndex = nextIndex;
        return line;
    }

    /// <summary>Waits for the process to exit and returns the exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        try
        {
            return await ExitCodeTask.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
        }
        catch (TimeoutException)
        {
            throw CreateExceptionWithOutput($"The process did not exit within {Eventually.DefaultTimeout}");
        }
    }

    /// <summary>Closes standard input and waits for the process to exit.</summary>
    public Task<int> CloseInputAndWaitAsync()
    {
        CloseInput();
        return WaitForExitAsync();
    }

    /// <summary>Waits for the process to exit and returns its exit code and output.</summary>
    public async Task<ProcessResult> WaitForResultAsync()
    {
        var exitCode = await WaitForExitAsync();
        return new ProcessResult(exitCode, OutputLines, ErrorLines);
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public Task<int> TerminateAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Terminate);

    /// <summary>Sends SIGINT and waits for the process to exit.</summary>
    public Task<int> InterruptAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Interrupt);

    /// <summary>Sends SIGINT to the process group, as Ctrl+C does, and waits for the process to exit.</summary>
    public Task<int> InterruptGroupAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.InterruptGroup);

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public Task<int> KillAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Kill);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!ExitCodeTask.IsCompleted)
        {
            _process.Kill();
            await ExitCodeTask;
        }

        _process.Dispose();
    }

    private static void KillAllRunningProcesses()
    {
        foreach (var process in RunningProcesses.Values)
        {
            process.Kill();
        }
    }

    private Task<int> SignalAndWaitForExitAsync(Action<int> signal)
    {
        signal(ProcessId);
        return WaitForExitAsync();
    }

    private async Task<(string Line, int NextIndex)> WaitForLineAsync(
        CapturedOutputLines lines,
        int startIndex,
        Func<string, bool> predicate,
        string description
    )
    {
        try
        {
            return await lines
                .WaitForLineAsync(startIndex, predicate)
                .WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken)
                ?? throw CreateExceptionWithOutput($"The output ended without a matching line ({description})");
        }
        catch (TimeoutException)
        {
            throw CreateExceptionWithOutput(
                $"The process printed no matching line ({description}) within {Eventually.DefaultTimeout}"
            );
        }
    }

    private InvalidOperationException CreateExceptionWithOutput(string message) =>
        new(
            string.Join(
                '\n',
                [
                    $"{message}: {_commandLine}",
                    "Standard output:",
                    .. OutputLines.TakeLast(MaxOutputLinesInFailureMessage),
                    "Standard error:",
                    .. ErrorLines.TakeLast(MaxOutputLinesInFailureMessage),
                ]
            )
        );

    private async Task<int> MonitorExitAsync()
    {
        await _process.WaitForExitAsync();
        RunningProcesses.TryRemove(ProcessId, out _);
        return _process.ExitCode;
    }
}
