using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.CommandLine;
using Ordo.Shared;

namespace Ordo.Cli.Processes;

/// <summary>How a user's program ended.</summary>
/// <param name="Code">The exit code, or 128 + N if signal N terminated the program.</param>
/// <param name="WasSignaled">Whether a signal terminated the program.</param>
internal sealed record ProgramExit(int Code, bool WasSignaled);

/// <summary>The program that this process wraps. On Unix, a watchdog kills it if this process dies.</summary>
/// <remarks>On Unix, this class collects the exits of all children, so this process must start no others.</remarks>
internal sealed class RunningProgram : IDisposable
{
    private const int AnyChild = -1;

    private readonly ProcessWatchdog? _watchdog;

    private RunningProgram(int id, Task<ProgramExit> exitTask, ProcessWatchdog? watchdog) =>
        (Id, ExitTask, _watchdog) = (id, exitTask, watchdog);

    public Task<ProgramExit> ExitTask { get; }

    public int Id { get; }

    public int? WatchdogId => _watchdog?.ProcessId;

    public bool SharesProcessGroup => Libc.GetProcessGroup(Id) == Libc.GetProcessGroup(Environment.ProcessId);

    /// <summary>Ends the watchdog. Processes that are still running are left alone.</summary>
    public void Dispose() => _watchdog?.Dispose();

    public static RunningProgram StartOnWindows(
        IReadOnlyList<string> commandLine,
        Dictionary<string, string> environment
    )
    {
        var startInfo = WindowsCommand.CreateStartInfo(commandLine);
        foreach (var (name, value) in environment)
        {
            startInfo.Environment[name] = value;
        }

        var process = Process.Start(startInfo)!;
        return new RunningProgram(process.Id, WaitForExitAsync(process), watchdog: null);
    }

    /// <summary>Starts a program under a watchdog.</summary>
    public static RunningProgram StartOnUnix(IReadOnlyList<string> commandLine, Dictionary<string, string> environment)
    {
        // Remove the handler of .NET, so that the runtime cannot collect the program's exit status first.
        LibcSignals.SetSignalHandler(LibcSignals.SigChld, LibcSignals.DefaultSignalHandler);
        if (OperatingSystem.IsLinux())
        {
            // Ctrl-Z would suspend this process, but not descendants in other process groups, which would then run
            // unsupervised. The program inherits this setting.
            LibcSignals.SetSignalHandler(Libc.LinuxSigTstp, LibcSignals.IgnoreSignalHandler);
        }

        var watchdog = ProcessWatchdog.TryStart();
        try
        {
            string[] variables = [.. environment.Select(variable => $"{variable.Key}={variable.Value}")];
            var id = PosixSpawn.Start(
                commandLine,
                watchdog is null ? variables : [.. variables, watchdog.MarkerVariable]
            );
            watchdog?.Watch(id);
            var exit = new TaskCompletionSource<ProgramExit>(TaskCreationOptions.RunContinuationsAsynchronously);
            new Thread(() => ReapChildren(id, exit)) { IsBackground = true, Name = "ordo-reaper" }.Start();
            return new RunningProgram(id, exit.Task, watchdog);
        }
        catch (Win32Exception)
        {
            watchdog?.Dispose();
            throw;
        }
    }

    /// <summary>Does nothing on Windows, where the console itself delivers Ctrl-C to every process.</summary>
    public void SendSignal(int signal)
    {
        if (!OperatingSystem.IsWindows() && !ExitTask.IsCompleted)
        {
            _ = Libc.Kill(Id, signal);
        }
    }

    private static async Task<ProgramExit> WaitForExitAsync(Process process)
    {
        using (process)
        {
            await process.WaitForExitAsync();
            return new ProgramExit(process.ExitCode, WasSignaled: false);
        }
    }

    /// <summary>Collects exits until no child is left. Adopted children would otherwise remain as zombies.</summary>
    private static void ReapChildren(int programId, TaskCompletionSource<ProgramExit> exit)
    {
        while (true)
        {
            var id = Libc.WaitPid(AnyChild, out var status, options: 0);
            if (id == programId)
            {
                exit.TrySetResult(DecodeWaitStatus(status));
            }
            else if (id < 0 && Marshal.GetLastPInvokeError() != Libc.InterruptedError)
            {
                return;
            }
        }
    }

    private static ProgramExit DecodeWaitStatus(int status)
    {
        var signal = status & 0x7F; // WTERMSIG
        var code = (status >> 8) & 0xFF; // WEXITSTATUS
        return signal == 0
            ? new ProgramExit(code, WasSignaled: false)
            : new ProgramExit(ChildExit.SignalExitCodeBase + signal, WasSignaled: true);
    }
}
