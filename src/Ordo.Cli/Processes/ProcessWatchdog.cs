using System.IO.Pipes;
using System.Text;
using Ordo.CommandLine;

namespace Ordo.Cli.Processes;

/// <summary>A shell process that kills a child and its descendants if this process dies, even by SIGKILL.</summary>
/// <remarks>Like <see cref="ParentWatcher"/>, it waits until the operating system closes its standard input.</remarks>
internal sealed class ProcessWatchdog : IDisposable
{
    private const string ShellPath = "/bin/sh";

    // Each process is suspended first, so that it cannot start another child after its children have been listed.
    private const string Script = """
        trap '' HUP INT QUIT TERM
        exec > /dev/null 2>&1
        kill_tree() {
            kill -STOP "$1"
            for child in $(cat /proc/"$1"/task/*/children); do kill_tree "$child"; done
            kill -KILL "$1"
        }
        while read -r line; do
            [ "$line" = dismiss ] && exit
            root=$line
        done
        [ -z "$root" ] || kill_tree "$root"
        for marked in $(grep -l "$1" /proc/[0-9]*/environ | cut -d / -f 3); do kill_tree "$marked"; done
        """;

    private readonly AnonymousPipeServerStream _input = new(PipeDirection.Out);

    private ProcessWatchdog()
    {
        string[] commandLine = [ShellPath, "-c", Script, "ordo-watchdog", MarkerVariable];
        var path = $"PATH=/usr/bin:/bin:{Environment.GetEnvironmentVariable("PATH")}";

        // In its own session, the watchdog survives a signal that is sent to this whole process group.
        ProcessId = PosixSpawn.StartDetached(commandLine, [path], _input.ClientSafePipeHandle);
        _input.DisposeLocalCopyOfClientHandle();
    }

    public int ProcessId { get; }

    /// <summary>
    /// A unique variable for the child's environment. With it, the watchdog also finds descendants whose parent has
    /// exited, and finds the child if this process dies before it can call <see cref="Watch"/>.
    /// </summary>
    public string MarkerVariable { get; } = $"_ORDO_WATCHDOG_{Guid.NewGuid():N}=1";

    /// <summary>Starts a watchdog, or returns null if this system has no Unix shell.</summary>
    public static ProcessWatchdog? TryStart() => File.Exists(ShellPath) ? new ProcessWatchdog() : null;

    public void Watch(int processId) => Send($"{processId}");

    /// <summary>Ends the watchdog without killing the watched process.</summary>
    public void Dispose()
    {
        Send("dismiss");
        _input.Dispose();
    }

    private void Send(string line)
    {
        try
        {
            _input.Write(Encoding.UTF8.GetBytes($"{line}\n"));
        }
        catch (IOException)
        {
            // Someone has killed the watchdog, which must not change the result of the program.
        }
    }
}
