using System.ComponentModel;
using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>Starts a Unix process with exact bytes and signal settings, which .NET's own API cannot do.</summary>
internal static class PosixSpawn
{
    // The GNU C library uses these two signals itself. By default, its posix_spawn makes the child ignore them.
    private const int ThreadCancelSignal = 32;
    private const int ThreadSetIdSignal = 33;

    /// <summary>Starts a process with the state that this process has inherited, and returns its ID.</summary>
    /// <exception cref="Win32Exception">The file cannot be executed.</exception>
    public static int Start(byte[] path, byte[][] arguments, byte[][] environment) =>
        Spawn(path, arguments, environment, extraFlags: 0, input: null);

    /// <summary>Starts a process with its own session and standard input, and returns its ID.</summary>
    /// <exception cref="Win32Exception">The file cannot be executed.</exception>
    public static int StartDetached(byte[][] commandLine, byte[][] environment, SafeHandle input) =>
        Spawn(commandLine[0], commandLine, environment, Libc.SpawnInNewSession, input);

    private static int Spawn(byte[] path, byte[][] arguments, byte[][] environment, int extraFlags, SafeHandle? input)
    {
        ThrowOnError(Libc.CreateSpawnAttributes(out var attributes));
        ThrowOnError(Libc.CreateFileActions(out var fileActions));
        var argv = AllocateStrings(arguments);
        var envp = AllocateStrings(environment);
        try
        {
            var flags = Libc.SpawnWithDefaultSignals | Libc.SpawnWithSignalMask | extraFlags;
            ThrowOnError(Libc.SetSpawnFlags(ref attributes, (short)flags));
            ThrowOnError(Libc.SetSpawnDefaultSignals(ref attributes, GetSignalsToReset()));
            ThrowOnError(Libc.SetSpawnSignalMask(ref attributes, InheritedState.BlockedSignals));
            if (input is not null)
            {
                ThrowOnError(Libc.AddDuplicateAction(ref fileActions, input, target: 0));
            }

            // posix_spawn has no attribute for limits, so the child must inherit the limit from this process.
            var ownLimit = ExchangeOpenFileLimit(InheritedState.OpenFileLimit);
            var error = Libc.Spawn(out var processId, [.. path, 0], fileActions, attributes, argv, envp);
            ExchangeOpenFileLimit(ownLimit);
            ThrowOnError(error);
            return processId;
        }
        finally
        {
            Array.ForEach(argv, Marshal.FreeHGlobal);
            Array.ForEach(envp, Marshal.FreeHGlobal);
            _ = Libc.DestroyFileActions(ref fileActions);
            _ = Libc.DestroySpawnAttributes(ref attributes);
        }
    }

    /// <summary>Sets the soft limit, if one is given. Returns the limit that it has replaced, or null.</summary>
    private static ulong? ExchangeOpenFileLimit(ulong? softLimit)
    {
        if (softLimit is null || !OperatingSystem.IsLinux())
        {
            return null;
        }

        _ = Libc.GetLimit(Libc.LinuxOpenFileLimit, out var previous);
        _ = Libc.SetLimit(Libc.LinuxOpenFileLimit, previous with { Soft = softLimit.Value });
        return previous.Soft;
    }

    private static Libc.SignalSet GetSignalsToReset()
    {
        var signals = OperatingSystem.IsLinux()
            ? Libc.SignalSet.Of(ThreadCancelSignal).With(ThreadSetIdSignal)
            : default;

        // .NET ignores SIGPIPE. A child would inherit that setting, which breaks pipelines such as `yes | head`.
        return InheritedState.IgnoresSigPipe ? signals : signals.With(Libc.SigPipe);
    }

    /// <summary>Returns pointers to zero-terminated copies of the strings, followed by a null pointer.</summary>
    private static nint[] AllocateStrings(byte[][] strings)
    {
        var pointers = new nint[strings.Length + 1];
        for (var i = 0; i < strings.Length; i++)
        {
            byte[] terminated = [.. strings[i], 0];
            pointers[i] = Marshal.AllocHGlobal(terminated.Length);
            Marshal.Copy(terminated, 0, pointers[i], terminated.Length);
        }

        return pointers;
    }

    private static void ThrowOnError(int error)
    {
        if (error != 0)
        {
            throw new Win32Exception(error);
        }
    }
}
