using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>A user's program, which is the root of the tree, and all processes that it starts.</summary>
/// <remarks>
/// <para>
/// On Linux, this process becomes a subreaper, which means that it adopts every descendant whose parent has exited. No
/// process can therefore leave the tree. In return, this process must not start any other children.
/// </para>
/// <para>
/// A separate process group is not used, because a process can leave its group, and because a background group cannot
/// read from the terminal.
/// </para>
/// </remarks>
public sealed class ProcessTree : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(5);

    private readonly Process _root;
    private readonly int _rootId;
    private readonly ProcessWatchdog? _watchdog;
    private readonly PosixSignalRegistration? _childExitRegistration;

    private ProcessTree(Process root, ProcessWatchdog? watchdog)
    {
        (_root, _rootId, _watchdog) = (root, root.Id, watchdog);
        watchdog?.Watch(root.Id);
        RootExitTask = root.WaitForExitAsync();
        if (OperatingSystem.IsLinux())
        {
            _childExitRegistration = PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => ReapAdoptedChildren());
        }
    }

    public Task RootExitTask { get; }

    /// <summary>The exit code of the root, or 128 + N if signal N terminated it. The root must have exited.</summary>
    public int ExitCode => _root.ExitCode;

    /// <summary>Starts a program that shares the standard input, output and error of this process.</summary>
    /// <param name="commandLine">The program, followed by its arguments.</param>
    /// <param name="variables">Additional environment variables.</param>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public static ProcessTree Start(IReadOnlyList<string> commandLine, IReadOnlyDictionary<string, string> variables)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = Libc.Prctl(Libc.SetChildSubreaper, 1);

            // Ctrl-Z would suspend this process, but not descendants in other process groups, which would then run
            // unsupervised. The program inherits this setting.
            Libc.SetSignalHandler(Libc.LinuxSigTstp, Libc.IgnoreSignalHandler);
        }

        var watchdog = ProcessWatchdog.TryStart();
        if (watchdog is not null)
        {
            variables = new Dictionary<string, string>(variables, StringComparer.Ordinal)
            {
                [watchdog.MarkerVariable] = "1",
            };
        }

        try
        {
            return new ProcessTree(ProgramLauncher.Start(commandLine, variables), watchdog);
        }
        catch
        {
            watchdog?.Dispose();
            throw;
        }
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
            ReapAdoptedChildren();
        }
    }

    /// <summary>Stops supervising the tree. Processes that are still running are left alone.</summary>
    public void Dispose()
    {
        _childExitRegistration?.Dispose();
        _watchdog?.Dispose();
        _root.Dispose();
    }

    internal void SignalRoot(int signal)
    {
        if (!RootExitTask.IsCompleted)
        {
            SendSignal(_rootId, signal);
        }
    }

    /// <summary>Does nothing on Windows, where the console itself delivers Ctrl-C to every process.</summary>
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
        }
        else
        {
            _root.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Removes the zombies of adopted children. .NET does this only for children that it started.</summary>
    private void ReapAdoptedChildren()
    {
        foreach (var id in ListAdoptedChildIds())
        {
            _ = Libc.WaitPid(id, out _, Libc.NoHang);
        }
    }

    /// <summary>Lists the processes of the tree, with parents before their children.</summary>
    private List<int> ListProcessIds()
    {
        List<int> ids = RootExitTask.IsCompleted ? [] : [_rootId];
        ids.AddRange(ListAdoptedChildIds());
        for (var i = 0; i < ids.Count; i++)
        {
            ids.AddRange(ListChildIds(ids[i]));
        }

        return ids;
    }

    private IEnumerable<int> ListAdoptedChildIds() =>
        ListChildIds(Environment.ProcessId).Where(id => id != _rootId && id != _watchdog?.ProcessId);

    /// <summary>Lists the children of a process. The result is empty on systems other than Linux.</summary>
    private static IEnumerable<int> ListChildIds(int processId) =>
        ReadOrEmpty(() => Directory.GetDirectories($"/proc/{processId}/task"))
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
