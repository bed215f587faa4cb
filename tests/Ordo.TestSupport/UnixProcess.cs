using System.Runtime.InteropServices;

namespace Ordo.TestSupport;

/// <summary>Signals and inspects processes by process ID.</summary>
public static partial class UnixProcess
{
    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    /// <summary>Sends SIGKILL.</summary>
    public static void Kill(int pid) => Assert.Equal(0, SendSignal(pid, SigKill));

    /// <summary>Returns whether a process has exited. A zombie counts as exited.</summary>
    public static bool HasExited(int pid) =>
        ReadProcFile($"/proc/{pid}/stat") is not { } stat || stat.Split(") ")[^1].StartsWith('Z');

    public static IReadOnlyList<int> GetChildProcessIds(int pid) =>
        [
            .. GetThreadDirectories(pid)
                .SelectMany(thread =>
                    (ReadProcFile($"{thread}/children") ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                )
                .Select(int.Parse),
        ];

    public static IReadOnlyList<int> GetDescendantProcessIds(int pid) =>
        [.. GetChildProcessIds(pid).SelectMany(child => GetDescendantProcessIds(child).Prepend(child))];

    /// <summary>Returns the command line of a process, or an empty string if it has exited.</summary>
    public static string GetCommandLine(int pid) => (ReadProcFile($"/proc/{pid}/cmdline") ?? "").Replace('\0', ' ');

    /// <summary>Sends SIGINT.</summary>
    public static void Interrupt(int pid) => Assert.Equal(0, SendSignal(pid, SigInt));

    /// <summary>Sends SIGTERM.</summary>
    public static void Terminate(int pid) => Assert.Equal(0, SendSignal(pid, SigTerm));

    /// <summary>Sends SIGTERM to a process that may have just exited.</summary>
    public static void TerminateIfRunning(int pid) => _ = SendSignal(pid, SigTerm);

    /// <summary>Sends SIGSTOP.</summary>
    public static void Suspend(int pid) => Assert.Equal(0, SendSignal(pid, SigStop));

    /// <summary>Sends SIGCONT.</summary>
    public static void Resume(int pid) => Assert.Equal(0, SendSignal(pid, SigCont));

    /// <summary>Sends SIGINT to a process group, as Ctrl+C in a terminal does.</summary>
    public static void InterruptGroup(int leaderPid) => Assert.Equal(0, SendSignal(-leaderPid, SigInt));

    /// <summary>Sends SIGHUP.</summary>
    public static void SendHangUpSignal(int pid) => Assert.Equal(0, SendSignal(pid, SigHup));

    private static string[] GetThreadDirectories(int pid)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{pid}/task");
        }
        catch (IOException)
        {
            return []; // The process has exited.
        }
    }

    /// <summary>Reads a file in <c>/proc</c>. Returns null if the process or thread has exited.</summary>
    private static string? ReadProcFile(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (IOException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static partial int SendSignal(int pid, int signal);
}
