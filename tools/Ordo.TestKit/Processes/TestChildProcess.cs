using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Ordo.TestKit;

/// <summary>
/// A child process with captured output. The child ends when this object is disposed or when this process ends. It does
/// not inherit the environment variables that start with <c>ORDO_</c>.
/// </summary>
public sealed class TestChildProcess : IAsyncDisposable
{
    private readonly Process _process;
    private readonly string _commandLine;
    private readonly CapturedOutputLines _standardOutputLines = new();
    private readonly CapturedOutputLines _standardErrorLines = new();
    private int _nextOutputLineIndex;

    private TestChildProcess(Process process, string command, Action<string>? onLine)
    {
        _process = process;
        _commandLine = command;
        ProcessId = process.Id;
        process.OutputDataReceived += (_, line) => Receive(_standardOutputLines, line.Data);
        process.ErrorDataReceived += (_, line) => Receive(_standardErrorLines, line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        ExitCodeTask = MonitorExitAsync();

        void Receive(CapturedOutputLines lines, string? line)
        {
            if (onLine is not null && line is not null)
            {
                onLine(line);
            }
            else
            {
                lines.AddLineOrMarkEnd(line);
            }
        }
    }

    public int ProcessId { get; }

    /// <summary>Whether the process has exited. Some of its output may still be unread.</summary>
    public bool HasExited => ExitCodeTask.IsCompleted || _process.HasExited;

    /// <summary>Completes with the exit code after the process has exited and all its output has been read.</summary>
    public Task<int> ExitCodeTask { get; }

    /// <summary>The lines of its standard output so far.</summary>
    public IReadOnlyList<string> OutputLines => _standardOutputLines.Lines;

    /// <summary>The lines of its standard error so far.</summary>
    public IReadOnlyList<string> ErrorLines => _standardErrorLines.Lines;

    /// <summary>Starts a program with an open standard input.</summary>
    /// <param name="onLine">
    /// Receives the lines of both output streams, possibly concurrently. The lines are then not kept, so that a long
    /// run needs no more memory than a short one.
    /// </param>
    public static TestChildProcess Start(
        string workingDirectory,
        string program,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null,
        Action<string>? onLine = null
    )
    {
        string[] command = [program, .. arguments];
        var process = ProcessStarter.Start(workingDirectory, command, environment, redirectsStreams: true);
        return new TestChildProcess(process, string.Join(' ', command), onLine);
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

    /// <summary>Runs a program and blocks until it exits, without a time limit.</summary>
    public static ProcessResult Run(string workingDirectory, string program, params IReadOnlyList<string> arguments) =>
        Task.Run(() => RunUntilExitAsync(workingDirectory, program, arguments, CancellationToken.None))
            .GetAwaiter()
            .GetResult();

    /// <summary>Runs a program in the current directory, without a time limit. Throws if it fails.</summary>
    public static async Task RunCheckedAsync(string program, params IReadOnlyList<string> arguments)
    {
        var result = await RunUntilExitAsync(".", program, arguments, TestKitHost.Current.CancellationToken);
        if (result.ExitCode != 0)
        {
            throw new TestKitException($"'{program} {string.Join(' ', arguments)}' failed. {result}");
        }
    }

    /// <summary>Runs a program that shares the standard streams of this process, and returns its exit code.</summary>
    public static int RunInForeground(
        string workingDirectory,
        string program,
        IReadOnlyList<string> arguments,
        IReadOnlyDictionary<string, string>? environment = null
    )
    {
        string[] command = [program, .. arguments];
        using var process = ProcessStarter.Start(workingDirectory, command, environment, redirectsStreams: false);
        process.WaitForExit();
        return process.ExitCode;
    }

    /// <summary>Throws an exception with the last output if the process has exited.</summary>
    public void ThrowIfExited()
    {
        if (ExitCodeTask.IsCompleted)
        {
            throw CreateExceptionWithOutput($"The process exited with code {ExitCodeTask.Result}");
        }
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
            return await ExitCodeTask.WaitAsync(Eventually.DefaultTimeout, TestKitHost.Current.CancellationToken);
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

    /// <summary>Sends a signal, unless the process has exited.</summary>
    public void Send(Signal signal)
    {
        if (!HasExited)
        {
            UnixProcess.SendIfRunning(ProcessId, signal);
        }
    }

    /// <summary>Sends SIGTERM and waits for the process to exit.</summary>
    public Task<int> TerminateAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Terminate);

    /// <summary>Sends SIGINT and waits for the process to exit.</summary>
    public Task<int> InterruptAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Interrupt);

    /// <summary>Sends SIGINT to the process group, as Ctrl+C does, and waits for the process to exit.</summary>
    public Task<int> InterruptGroupAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.InterruptGroup);

    /// <summary>Sends SIGKILL and waits for the process to exit.</summary>
    public Task<int> KillAndWaitAsync() => SignalAndWaitForExitAsync(UnixProcess.Kill);

    /// <summary>Sends SIGKILL to the process and its descendants, and waits for the process to exit.</summary>
    public Task KillWithDescendantsAsync()
    {
        var descendants = HasExited ? [] : UnixProcess.GetDescendantProcessIds(ProcessId);
        Send(Signal.Kill);
        foreach (var descendant in descendants)
        {
            UnixProcess.SendIfRunning(descendant, Signal.Kill);
        }

        return ExitCodeTask;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!ExitCodeTask.IsCompleted)
        {
            _process.Kill();
            await ExitCodeTask;
        }

        _process.Dispose();
        TestKitHost.Current.RecordErrorLines(_commandLine, ErrorLines);
    }

    /// <summary>Kills processes at the same time, and waits until all have exited.</summary>
    public static Task DisposeAllAsync(IEnumerable<TestChildProcess> processes) =>
        Task.WhenAll(processes.Select(process => process.DisposeAsync().AsTask()));

    private static async Task<ProcessResult> RunUntilExitAsync(
        string workingDirectory,
        string program,
        IReadOnlyList<string> arguments,
        CancellationToken cancellationToken
    )
    {
        await using var process = Start(workingDirectory, program, arguments);
        process.CloseInput();
        var exitCode = await process.ExitCodeTask.WaitAsync(cancellationToken);
        return new ProcessResult(exitCode, process.OutputLines, process.ErrorLines);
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
                .WaitAsync(Eventually.DefaultTimeout, TestKitHost.Current.CancellationToken)
                ?? throw CreateExceptionWithOutput($"The output ended without a matching line ({description})");
        }
        catch (TimeoutException)
        {
            throw CreateExceptionWithOutput(
                $"The process printed no matching line ({description}) within {Eventually.DefaultTimeout}"
            );
        }
    }

    private TestKitException CreateExceptionWithOutput(string message) =>
        new($"{message}: {_commandLine}\n{ProcessResult.FormatOutput(OutputLines, ErrorLines)}");

    private async Task<int> MonitorExitAsync()
    {
        await _process.WaitForExitAsync();
        return _process.ExitCode;
    }
}
