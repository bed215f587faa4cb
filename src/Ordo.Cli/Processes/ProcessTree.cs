using System.Diagnostics;
using System.Globalization;
using Ordo.CommandLine;

namespace Ordo.Cli.Processes;

/// <summary>A user's program, which is the root of the tree, and all processes that it starts.</summary>
/// <remarks>
/// <para>
/// On Linux, this process becomes a subreaper, which means that it adopts every descendant whose parent has exited. No
/// process can therefore leave the tree. In return, this process must not have any other children. See
/// <see cref="CanAdoptUnrelatedProcesses"/>.
/// </para>
/// <para>
/// A separate process group is not used, because a process can leave its group, and because a background group cannot
/// read from the terminal.
/// </para>
/// </remarks>
internal sealed class ProcessTree : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private ProcessTree(RunningProgram root) => Root = root;

    /// <summary>
    /// Whether orphans from outside the tree could become children of this process, which could not tell them from the
    /// tree's own. That is so if it has inherited children through <c>exec</c>, or is the first process of a container.
    /// Use <see cref="RerunInChildAsync"/> instead of <see cref="Start"/> in that case.
    /// </summary>
    public static bool CanAdoptUnrelatedProcesses =>
        OperatingSystem.IsLinux() && (Environment.ProcessId == 1 || ListChildIds(Environment.ProcessId).Any());

    public RunningProgram Root { get; }

    /// <summary>Runs this program again in a new process, which has no children. Returns its exit code.</summary>
    public static async Task<int> RerunInChildAsync(SignalForwarder signals)
    {
        string[] commandLine = [.. ChildProcess.SelfLaunchCommand, .. Environment.GetCommandLineArgs().Skip(1)];
        using var child = ProgramLauncher.Start(commandLine, variables: []);
        signals.ForwardTo(child);
        return (await child.ExitTask).Code;
    }

    /// <summary>Starts a program that shares the standard input, output and error of this process.</summary>
    /// <param name="commandLine">The program, followed by its arguments.</param>
    /// <param name="variables">Additional environment variables.</param>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public static ProcessTree Start(IReadOnlyList<string> commandLine, IReadOnlyDictionary<string, string> variables)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = Libc.Prctl(Libc.SetChildSubreaper, 1);
        }

        return new ProcessTree(ProgramLauncher.Start(commandLine, variables));
    }

    /// <summary>Sends SIGTERM to all processes, and SIGKILL after a grace period. Waits for them to exit.</summary>
    public async Task StopAsync(TimeSpan gracePeriod)
    {
        var startedAt = Stopwatch.GetTimestamp();
        ListProcessIds().ForEach(id => SendSignal(id, Libc.SigTerm));
        while (ListProcessIds() is { Count: > 0 } remaining)
        {
            if (Stopwatch.GetElapsedTime(startedAt) >= gracePeriod)
            {
                Kill(remaining);
            }

            await Task.Delay(PollInterval);
        }
    }

    /// <summary>Stops supervising the tree. Processes that are still running are left alone.</summary>
    public void Dispose() => Root.Dispose();

    /// <summary>Does nothing on Windows, which has no signals.</summary>
    private static void SendSignal(int processId, int signal)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = Libc.Kill(processId, signal);
        }
    }

    private void Kill(List<int> processIds)
    {
        if (OperatingSystem.IsLinux())
        {
            processIds.ForEach(id => SendSignal(id, Libc.SigKill));
            return;
        }

        try
        {
            using var root = Process.GetProcessById(Root.Id);
            root.Kill(entireProcessTree: true);
        }
        catch (ArgumentException)
        {
            // The root has just exited.
        }
    }

    /// <summary>Lists the processes of the tree, with parents before their children.</summary>
    private List<int> ListProcessIds()
    {
        List<int> ids = Root.ExitTask.IsCompleted ? [] : [Root.Id];
        ids.AddRange(ListAdoptedChildIds());
        for (var i = 0; i < ids.Count; i++)
        {
            ids.AddRange(ListChildIds(ids[i]));
        }

        return ids;
    }

    private IEnumerable<int> ListAdoptedChildIds() =>
        ListChildIds(Environment.ProcessId).Where(id => id != Root.Id && id != Root.WatchdogId);

    /// <summary>Lists the children of a process. The result is empty on systems other than Linux.</summary>
    private static IEnumerable<int> ListChildIds(int processId) =>
        ReadOrEmpty(() => OperatingSystem.IsLinux() ? Directory.GetDirectories($"/proc/{processId}/task") : [])
            .SelectMany(thread => ReadOrEmpty(() => File.ReadAllLines($"{thread}/children")))
            .SelectMany(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Select(id => int.Parse(id, CultureInfo.InvariantCulture));

    private static string[] ReadOrEmpty(Func<string[]> read)
    {
        try
        {
            return read();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return []; // The process or thread has exited, or it is hidden from this user.
        }
    }
}
