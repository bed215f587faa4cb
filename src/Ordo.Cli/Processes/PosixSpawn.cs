using System.ComponentModel;
using System.Runtime.InteropServices;
using Ordo.Shared;

namespace Ordo.Cli.Processes;

/// <summary>Starts a Unix program, which is searched on the PATH.</summary>
/// <remarks>
/// <see cref="System.Diagnostics.Process"/> would prefer a file in the working directory to the PATH. It also cannot
/// reset SIGPIPE, start a session, or report whether a signal has terminated the program.
/// </remarks>
internal static class PosixSpawn
{
    /// <summary>Starts a process that shares the standard streams of this process, and returns its ID.</summary>
    /// <exception cref="Win32Exception">The program cannot be executed.</exception>
    public static int Start(IReadOnlyList<string> commandLine, string[] environment) =>
        Spawn(commandLine, environment, extraFlags: 0, input: null);

    /// <summary>Starts a process with its own session and standard input, and returns its ID.</summary>
    /// <exception cref="Win32Exception">The program cannot be executed.</exception>
    public static int StartDetached(IReadOnlyList<string> commandLine, string[] environment, SafeHandle input) =>
        Spawn(commandLine, environment, Libc.SpawnInNewSession, input);

    private static int Spawn(IReadOnlyList<string> commandLine, string[] environment, int extraFlags, SafeHandle? input)
    {
        ThrowOnError(Libc.CreateSpawnAttributes(out var attributes));
        ThrowOnError(Libc.CreateFileActions(out var fileActions));
        try
        {
            var flags = Libc.SpawnWithDefaultSignals | Libc.SpawnWithSignalMask | extraFlags;
            ThrowOnError(Libc.SetSpawnFlags(ref attributes, (short)flags));
            ThrowOnError(Libc.SetSpawnSignalMask(ref attributes, signals: default));

            // .NET ignores SIGPIPE. A child would inherit that setting, which breaks pipelines such as `yes | head`.
            ThrowOnError(Libc.SetSpawnDefaultSignals(ref attributes, LibcSignals.SignalSet.Of(Libc.SigPipe)));
            if (input is not null)
            {
                ThrowOnError(Libc.AddDuplicateAction(ref fileActions, input, target: 0));
            }

            string?[] argv = [.. commandLine, null];
            string?[] envp = [.. environment, null];
            ThrowOnError(Libc.Spawn(out var processId, commandLine[0], fileActions, attributes, argv, envp));
            return processId;
        }
        finally
        {
            _ = Libc.DestroyFileActions(ref fileActions);
            _ = Libc.DestroySpawnAttributes(ref attributes);
        }
    }

    private static void ThrowOnError(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error);
        }
    }
}
