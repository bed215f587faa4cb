using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Ordo.TestSupport;

/// <summary>
/// A started program and what it prints. It is killed with the object, and at the latest with these tests.
/// </summary>
public sealed class TestChildProcess : IAsyncDisposable
{
    /// <summary>How much is shown of what a program printed that did not do as it should.</summary>
    private const int MaxOutputLinesInFailureMessage = 20;

    /// <summary>
    /// What reads a setting of ours; a program under test must not see those of whoever runs the tests.
    /// </summary>
    private const string OrdoEnvironmentVariablePrefix = "ORDO_";

    private static readonly ConcurrentDictionary<int, Process> RunningProcesses = new();

    private readonly Process _process;
    private readonly string _commandLine;
    private readonly CapturedOutputLines _standardOutputLines = new();
    private readonly CapturedOutputLines _standardErrorLines = new();
    private int _nextOutputLineIndex;

    /// <summary>A limit of time ends these tests by SIGTERM, which is no exit of a process to .NET.</summary>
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

    /// <summary>Its process id.</summary>
    public int ProcessId { get; }

    /// <summary>Its exit code, once it has ended and everything it printed was read.</summary>
    public Task<int> ExitCodeTask { get; }

    /// <summary>The lines of its standard output so far.</summary>
    public IReadOnlyList<string> OutputLines => _standardOutputLines.Lines;

    /// <summary>The lines of its standard error so far.</summary>
    public IReadOnlyList<string> ErrorLines => _standardErrorLines.Lines;

    /// <summary>
    /// Starts a program in a working folder. Its standard input is open and empty. Ctrl-C and the end of a terminal
    /// reach it also where these tests run in the background of a shell or under <c>nohup</c>, whose children are born
    /// deaf to them.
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
    /// Starts a program that leads a group of its own, as a shell does in a terminal: <see cref="InterruptGroupAndWaitAsync"/>
    /// reaches all that it starts, and not these tests.
    /// </summary>
    public static TestChildProcess StartInNewProcessGroup(
        string workingDirectory,
        string program,
        params IReadOnlyList<string> arguments
    ) => Start(workingDirectory, "/usr/bin/setsid", [program, .. arguments]);

    /// <summary>Starts <c>ordo</c> with some arguments in a working folder.</summary>
    public static TestChildProcess StartOrdo(string workingDirectory, params IReadOnlyList<string> arguments) =>
        Start(workingDirectory, Repository.OrdoExecutablePath, arguments);

    /// <summary>Types a line in a shell; <c>./ordo</c> is <see cref="Repository.OrdoExecutablePath"/>.</summary>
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

    /// <summary>Runs <c>ordo</c> in a working folder to its end.</summary>
    public static Task<ProcessResult> RunOrdoAsync(string workingDirectory, params IReadOnlyList<string> arguments) =>
        RunAsync(workingDirectory, Repository.OrdoExecutablePath, arguments);

    /// <summary>Runs a program to its end, with this and nothing more on its standard input.</summary>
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
    /// Throws a <see cref="TestSetupException"/> if the program has reported that its port is taken. Call this only
    /// when the first start on newly chosen ports fails. After a restart, a port that is still taken can be a defect.
    /// </summary>
    public void ThrowIfReportedPortInUse()
    {
        if (ErrorLines.FirstOrDefault(line => line.Contains(" is taken", StringComparison.Ordinal)) is { } error)
        {
            throw new TestSetupException($"'{_commandLine}' could not listen: {error}");
        }
    }

    /// <summary>Types a line.</summary>
    public Task WriteInputLineAsync(string line) => _process.StandardInput.WriteLineAsync(line);

    /// <summary>Writes all of its standard input and closes it.</summary>
    public async Task WriteAndCloseInputAsync(string input)
    {
        await _process.StandardInput.WriteAsync(input);
        CloseInput();
    }

    /// <summary>Ends its standard input.</summary>
    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>The first line of its output that is meant; waits for it.</summary>
    public async Task<string> WaitForOutputLineAsync(
        Func<string, bool> predicate,
        [CallerArgumentExpression(nameof(predicate))] string description = ""
    ) => (await WaitForLineAsync(_standardOutputLines, 0, predicate, description)).Line;

    /// <summary>The first line of its standard error that is meant; waits for it.</summary>
    public async Task<string> WaitForErrorLineAsync(
        Func<string, bool> predicate,
        [CallerArgumentExpression(nameof(predicate))] string description = ""
    ) => (await WaitForLineAsync(_standardErrorLines, 0, predicate, description)).Line;

    /// <summary>
    /// The first line of its output that is meant, behind the one that this gave before; waits for it.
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

    /// <summary>Its exit code; waits for its end.</summary>
    public async Task<int> WaitForExitAsync()
    {
        try
        {
            return await ExitCodeTask.WaitAsync(Eventually.DefaultTimeout, TestContext.Current.CancellationToken);
        }
        catch (TimeoutException)
        {
            throw CreateExceptionWithOutput($"It has not ended within {Eventually.DefaultTimeout}");
        }
    }

    /// <summary>Ends its standard input, which many take as a reason to end, and waits for that.</summary>
    public Task<int> CloseInputAndWaitAsync()
    {
        CloseInput();
        return WaitForExitAsync();
    }

    /// <summary>What it printed and how it ended; waits for its end.</summary>
    public async Task<ProcessResult> WaitForResultAsync()
    {
        var exitCode = await WaitForExitAsync();
        return new ProcessResult(exitCode, OutputLines, ErrorLines);
    }

    /// <summary>Asks it to end, as a service manager does, and waits.</summary>
    public Task<int> TerminateAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Terminate);

    /// <summary>Does as a terminal does at Ctrl-C, and waits.</summary>
    public Task<int> InterruptAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Interrupt);

    /// <summary>Does as a terminal does at Ctrl-C to a group that it leads, and waits.</summary>
    public Task<int> InterruptGroupAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.InterruptGroup);

    /// <summary>Ends it without a word, as a crash does, and waits.</summary>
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
                ?? throw CreateExceptionWithOutput($"It printed no line that is meant ({description}) and ended");
        }
        catch (TimeoutException)
        {
            throw CreateExceptionWithOutput(
                $"It printed no line that is meant ({description}) within {Eventually.DefaultTimeout}"
            );
        }
    }

    private InvalidOperationException CreateExceptionWithOutput(string message) =>
        new(
            string.Join(
                '\n',
                [
                    $"{message}: {_commandLine}",
                    "Its output:",
                    .. OutputLines.TakeLast(MaxOutputLinesInFailureMessage),
                    "Its standard error:",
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
