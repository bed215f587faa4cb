using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Ordo.Primitives;
using Ordo.Shared;

namespace Ordo.CommandLine;

/// <summary>How a process ended.</summary>
/// <param name="LastErrorLine">The last line on standard error, if that was captured.</param>
public sealed record ChildExit(int ExitCode, string? LastErrorLine)
{
    /// <summary>A process that is killed by signal N has the exit code 128 + N.</summary>
    public const int SignalExitCodeBase = 128;

    /// <summary>The signal that terminated the process, or null.</summary>
    public int? TerminatingSignalNumber => ExitCode > SignalExitCodeBase ? ExitCode - SignalExitCodeBase : null;

    /// <summary>Whether the process has printed its own error message on standard error.</summary>
    public bool HasReportedError => ExitCode is CommandException.FailureExitCode or CommandException.UsageExitCode;

    public override string ToString() =>
        TerminatingSignalNumber is { } signal ? $"killed by signal {signal}" : $"exit code {ExitCode}";
}

/// <summary>
/// Another instance of this program, which exits when its parent does. See <see cref="ParentWatcher"/>.
/// </summary>
public sealed class ChildProcess : IDisposable
{
    /// <summary>
    /// How long to wait for a graceful exit before killing the child. Without a limit, a suspended child would block
    /// the parent forever.
    /// </summary>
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

    public IReadOnlyList<string> Arguments { get; }

    public int ProcessId { get; }

    /// <summary>Completes when the child has exited and all its output has been read.</summary>
    public Task<ChildExit> ExitTask { get; }

    /// <summary>
    /// Completes with the child's first line of output. Many commands print that line when they are ready.
    /// </summary>
    /// <exception cref="ChildStartupFailedException">The child exited without printing a line.</exception>
    public Task<string> FirstOutputLineTask => _firstOutputLineSource.Task;

    /// <summary>The command line that starts this program, without its arguments.</summary>
    public static IReadOnlyList<string> SelfLaunchCommand
    {
        get
        {
            var program = Environment.ProcessPath!;
            return Path.GetFileNameWithoutExtension(program) == "dotnet"
                ? [program, Path.Combine(AppContext.BaseDirectory, $"{AppDomain.CurrentDomain.FriendlyName}.dll")]
                : [program];
        }
    }

    /// <summary>Starts another instance of this program.</summary>
    /// <param name="arguments">
    /// The command and its arguments. The command must accept <see cref="ParentWatcher.CreateExitOnStdinCloseOption"/>.
    /// </param>
    /// <param name="onOutput">Receives each line of standard output.</param>
    /// <param name="captureStandardError">Whether to hide standard error and keep only its last line.</param>
    /// <param name="configureEnvironment">Changes the environment variables of the child.</param>
    /// <param name="executable">The path of another build of this program, or null for the running one.</param>
    /// <exception cref="CommandException">The process cannot be started.</exception>
    public static ChildProcess Start(
        IReadOnlyList<string> arguments,
        Action<string>? onOutput = null,
        bool captureStandardError = false,
        Action<IDictionary<string, string?>>? configureEnvironment = null,
        string? executable = null
    )
    {
        var program = executable is null ? SelfLaunchCommand : [executable];
        var startInfo = new ProcessStartInfo(
            program[0],
            [.. program.Skip(1), .. arguments, ParentWatcher.ExitOnStdinCloseArgument]
        )
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = captureStandardError,
            StandardOutputEncoding = Encoding.UTF8,
            StandardErrorEncoding = captureStandardError ? Encoding.UTF8 : null,
        };
        configureEnvironment?.Invoke(startInfo.Environment);
        try
        {
            return new ChildProcess(
                Process.Start(startInfo) ?? throw new UnreachableException("Process.Start returned no process."),
                arguments,
                onOutput,
                captureStandardError
            );
        }
        catch (Win32Exception failure)
        {
            throw new CommandException(
                $"cannot start a process for '{string.Join(' ', arguments)}': {failure.Message}."
            );
        }
    }

    /// <summary>Formats the shell command that runs this program with these arguments.</summary>
    public static string FormatOrdoCommandLine(IEnumerable<string> arguments) =>
        FormatCommandLine([ProgramName.AsInvoked, .. arguments]);

    /// <summary>Joins arguments into a shell command, and quotes them where necessary.</summary>
    public static string FormatCommandLine(IEnumerable<string> arguments) =>
        string.Join(' ', arguments.Select(ShellCommand.Quote));

    /// <summary>Asks the child to shut down, and kills it if it does not exit in time.</summary>
    public async Task StopAsync()
    {
        _process.StandardInput.Close();
        if (await Task.WhenAny(ExitTask, Task.Delay(StopTimeout)) != ExitTask)
        {
            await KillAsync();
        }
    }

    /// <summary>Kills the child, and waits until it has exited.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await ExitTask;
    }

    public void Dispose() => _process.Dispose();

    /// <summary>
    /// Enables SIGCHLD if the caller has ignored or blocked it. Otherwise, the exit of a child would go unnoticed. The
    /// main thread must call this method before it uses the console, signals or processes.
    /// </summary>
    internal static void EnableExitSignal()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        _ = LibcSignals.ExchangeSignalAction(LibcSignals.SigChld, action: 0, out var current);
        if (current.Handler == LibcSignals.IgnoreSignalHandler)
        {
            LibcSignals.SetSignalHandler(LibcSignals.SigChld, LibcSignals.DefaultSignalHandler);
        }

        _ = LibcSignals.ChangeSignalMask(
            LibcSignals.UnblockSignals,
            LibcSignals.SignalSet.Of(LibcSignals.SigChld),
            out _
        );
    }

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

/// <summary>A child process exited before it was ready.</summary>
public sealed class ChildStartupFailedException(ChildExit exit, IEnumerable<string> arguments)
    : CommandException(
        $"a process exited before it was ready ({exit}): {ChildProcess.FormatOrdoCommandLine(arguments)}"
    )
{
    public ChildExit ExitInfo => exit;
}
