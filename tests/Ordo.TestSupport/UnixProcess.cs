using System.Runtime.InteropServices;

namespace Ordo.TestSupport;

/// <summary>Signals to one process, by its id.</summary>
public static partial class UnixProcess
{
    private const int SigHup = 1;
    private const int SigInt = 2;
    private const int SigKill = 9;
    private const int SigTerm = 15;
    private const int SigCont = 18;
    private const int SigStop = 19;

    /// <summary>SIGKILL: it ends without a word, as in a crash.</summary>
    public static void Kill(int pid) => Assert.Equal(0, SendSignal(pid, SigKill));

    /// <summary>Whether a process is gone, waited for by its parent or not.</summary>
    public static bool HasExited(int pid) =>
        ReadProcFile($"/proc/{pid}/stat") is not { } stat || stat.Split(") ")[^1].StartsWith('Z');

    /// <summary>The processes that a process has started and that have not ended.</summary>
    public static IReadOnlyList<int> GetChildProcessIds(int pid) =>
        [
            .. GetThreadDirectories(pid)
                .SelectMany(thread =>
                    (ReadProcFile($"{thread}/children") ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries)
                )
                .Select(int.Parse),
        ];

    /// <summary>The processes that a process has started, those that these have started, and so on.</summary>
    public static IReadOnlyList<int> GetDescendantProcessIds(int pid) =>
        [.. GetChildProcessIds(pid).SelectMany(child => GetDescendantProcessIds(child).Prepend(child))];

    /// <summary>The command line of a process; empty when it is gone.</summary>
    public static string GetCommandLine(int pid) => (ReadProcFile($"/proc/{pid}/cmdline") ?? "").Replace('\0', ' ');

    /// <summary>SIGINT: Ctrl-C.</summary>
    public static void Interrupt(int pid) => Assert.Equal(0, SendSignal(pid, SigInt));

    /// <summary>SIGTERM: it is asked to end.</summary>
    public static void Terminate(int pid) => Assert.Equal(0, SendSignal(pid, SigTerm));

    /// <summary>SIGSTOP: it is there, and does nothing.</summary>
    public static void Suspend(int pid) => Assert.Equal(0, SendSignal(pid, SigStop));

    /// <summary>SIGCONT: it goes on.</summary>
    public static void Resume(int pid) => Assert.Equal(0, SendSignal(pid, SigCont));

    /// <summary>
    /// SIGINT to a process and all that it started and that has not left its group, as Ctrl-C in a terminal.
    /// </summary>
    public static void InterruptGroup(int leaderPid) => Assert.Equal(0, SendSignal(-leaderPid, SigInt));

    /// <summary>SIGHUP: its terminal is gone.</summary>
    public static void SendHangUpSignal(int pid) => Assert.Equal(0, SendSignal(pid, SigHup));

    private static string[] GetThreadDirectories(int pid)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{pid}/task");
        }
        catch (IOException)
        {
            return []; // It has ended meanwhile.
        }
    }

    /// <summary>What the system tells of a process or thread; null when it is gone.</summary>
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
