using System.ComponentModel;
using System.Diagnostics;

namespace Ordo.CommandLine;

/// <summary>How a process ended.</summary>
/// <param name="LastErrorLine">Its last line on standard error, where that was kept.</param>
public sealed record ChildExit(int ExitCode, string? LastErrorLine)
{
    private const int SignalExitCodeBase = 128; // Exit codes above it stand for the signal that ended the process.

    /// <summary>The signal that ended it, if one did.</summary>
    public int? TerminatingSignalNumber => ExitCode > SignalExitCodeBase ? ExitCode - SignalExitCodeBase : null;

    /// <summary>Whether it has told the reason itself, in a line on standard error.</summary>
    public bool HasReportedError => ExitCode is CommandException.FailureExitCode or CommandException.UsageExitCode;

    public override string ToString() =>
        TerminatingSignalNumber is { } signal ? $"killed by signal {signal}" : $"exit code {ExitCode}";
}

/// <summary>
/// This program once more, in a process of its own, which ends when this one does (<see cref="ParentWatcher"/>).
/// </summary>
public sealed class ChildProcess : IDisposable
{
    /// <summary>How long it may take to end; one that the system has stopped never would.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(4);

    private readonly Process _process;
    private readonly Action<string>? _onOutput;
    private readonly TaskCompletionSource<string> _firstOutputLineSource = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private volatile string? _lastErrorLine;

    private ChildProcess(
        Process process,
        IReadOnlyList<string> arguments,
        Action<string>? onOutput,
        bool captureStandardError
    )
    {
        (_process, Arguments, _onOutput) = (process, arguments, onOutput);
        process.OutputDataReceived += (_, line) => OnOutputLine(line.Data);
        process.BeginOutputReadLine();
        if (captureStandardError)
        {
            process.ErrorDataReceived += (_, line) => _lastErrorLine = line.Data ?? _lastErrorLine;
            process.BeginErrorReadLine();
        }

        ProcessId = process.Id;
        ExitTask = WaitForExitAsync();
    }

    /// <summary>What this program was started with.</summary>
    public IReadOnlyList<string> Arguments { get; }

    public int ProcessId { get; }

    /// <summary>Completes when it has ended and all was read that it printed.</summary>
    public Task<ChildExit> ExitTask { get; }

    /// <summary>The first line of its output, by which many a verb says that it is there.</summary>
    /// <exception cref="ChildStartupFailedException">It ended before.</exception>
    public Task<string> FirstOutputLineTask => _firstOutputLineSource.Task;

    /// <summary>What runs this program, before the words that it is given.</summary>
    public static IReadOnlyList<string> SelfLaunchCommand
    {
        get
        {
            var program = Environment.ProcessPath!;
            return Path.GetFileNameWithoutExtension(program) == "dotnet"
                ? [program, Path.Combine(AppContext.BaseDirectory, "ordo.dll")]
                : [program];
        }
    }

    /// <summary>Starts this program once more.</summary>
    /// <param name="arguments">
    /// The verb and what follows it; the verb must take <see cref="ParentWatcher.CreateExitOnStdinCloseOption"/>.
    /// </param>
    /// <param name="onOutput">Gets the lines of its output, one by one.</param>
    /// <param name="captureStandardError">Whether its standard error is not shown; the last line is kept.</param>
    /// <param name="configureEnvironment">Changes its environment.</param>
    /// <exception cref="CommandException">The system starts no process.</exception>
    public static ChildProcess Start(
        IReadOnlyList<string> arguments,
        Action<string>? onOutput = null,
        bool captureStandardError = false,
        Action<IDictionary<string, string?>>? configureEnvironment = null
    )
    {
        var program = SelfLaunchCommand;
        var startInfo = new ProcessStartInfo(
            program[0],
            [.. program.Skip(1), .. arguments, ParentWatcher.ExitOnStdinCloseArgument]
        )
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = captureStandardError,
        };
        configureEnvironment?.Invoke(startInfo.Environment);
        try
        {
            return new ChildProcess(
                Process.Start(startInfo) ?? throw new UnreachableException("A new process was asked for."),
                arguments,
                onOutput,
                captureStandardError
            );
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(
                $"the system starts no process for '{string.Join(' ', arguments)}': {failure.Message}."
            );
        }
    }

    /// <summary>The line that starts this program with some words, as it is typed in a shell.</summary>
    public static string FormatOrdoCommandLine(IEnumerable<string> arguments) =>
        FormatCommandLine([ProgramName.AsInvoked, .. arguments]);

    /// <summary>Words as they are typed in a shell.</summary>
    public static string FormatCommandLine(IEnumerable<string> arguments) =>
        string.Join(
            ' ',
            arguments.Select(argument =>
                argument.All(character =>
                    char.IsAsciiLetterOrDigit(character) || "-_./:=+,".Contains(character, StringComparison.Ordinal)
                )
                    ? argument
                    : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'"
            )
        );

    /// <summary>Lets it clear away, and ends it.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        if (await Task.WhenAny(ExitTask, Task.Delay(StopTimeout)) != ExitTask)
        {
            await KillAsync();
        }
    }

    /// <summary>Ends it as a crash does, and waits until it is gone.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await ExitTask;
    }

    public void Dispose() => _process.Dispose();

    private void OnOutputLine(string? line)
    {
        if (line is not null)
        {
            _firstOutputLineSource.TrySetResult(line);
            _onOutput?.Invoke(line);
        }
    }

    private async Task<ChildExit> WaitForExitAsync()
    {
        await _process.WaitForExitAsync();
        var exit = new ChildExit(_process.ExitCode, _lastErrorLine);
        _firstOutputLineSource.TrySetException(new ChildStartupFailedException(exit, Arguments));
        return exit;
    }
}

/// <summary>A process ended before it was there.</summary>
public sealed class ChildStartupFailedException(ChildExit exit, IEnumerable<string> arguments)
    : CommandException($"a process ended before it was there ({exit}): {ChildProcess.FormatOrdoCommandLine(arguments)}")
{
    public ChildExit ExitInfo => exit;
}
