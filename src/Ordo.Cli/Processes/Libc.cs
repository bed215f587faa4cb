using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Ordo.Shared;

namespace Ordo.Cli.Processes;

/// <summary>The Unix process functions that .NET does not offer, for 64-bit Linux and macOS.</summary>
internal static partial class Libc
{
    public const int SigHup = 1;
    public const int SigInt = 2;
    public const int SigQuit = 3;
    public const int SigKill = 9;
    public const int SigPipe = 13;
    public const int SigAlrm = 14;
    public const int SigTerm = 15;
    public const int LinuxSigUsr1 = 10;
    public const int LinuxSigUsr2 = 12;
    public const int LinuxSigTstp = 20;
    public const int LinuxSigUrg = 23;

    public const int NotFoundError = 2; // ENOENT
    public const int InterruptedError = 4; // EINTR

    public const int LinuxSentByKernel = 0x80; // SI_KERNEL
    public const int SetChildSubreaper = 36; // PR_SET_CHILD_SUBREAPER
    public const int SpawnWithDefaultSignals = 4; // POSIX_SPAWN_SETSIGDEF
    public const int SpawnWithSignalMask = 8; // POSIX_SPAWN_SETSIGMASK

    public static int SpawnInNewSession => OperatingSystem.IsLinux() ? 0x80 : 0x400; // POSIX_SPAWN_SETSID

    [LibraryImport("libc", EntryPoint = "kill")]
    public static partial int Kill(int processId, int signal);

    [LibraryImport("libc", EntryPoint = "sigwaitinfo")]
    public static partial int WaitForSignal(in LibcSignals.SignalSet signals, out LinuxSignalInfo info);

    [LibraryImport("libc", EntryPoint = "pthread_self")]
    public static partial nint GetCurrentThread();

    // This function is in libc only since glibc 2.34.
    [LibraryImport("libpthread.so.0", EntryPoint = "pthread_kill")]
    public static partial int SignalLinuxThread(nint thread, int signal);

    [LibraryImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    public static partial int WaitPid(int processId, out int status, int options);

    [LibraryImport("libc", EntryPoint = "getpgid")]
    public static partial int GetProcessGroup(int processId);

    [LibraryImport("libc", EntryPoint = "prctl")]
    public static partial int Prctl(int operation, nuint value);

    [LibraryImport("libc", EntryPoint = "posix_spawnp", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Spawn(
        out int processId,
        string program,
        in Opaque fileActions,
        in Opaque attributes,
        string?[] arguments,
        string?[] environment
    );

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_init")]
    public static partial int CreateSpawnAttributes(out Opaque attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setflags")]
    public static partial int SetSpawnFlags(ref Opaque attributes, short flags);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigdefault")]
    public static partial int SetSpawnDefaultSignals(ref Opaque attributes, in LibcSignals.SignalSet signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_setsigmask")]
    public static partial int SetSpawnSignalMask(ref Opaque attributes, in LibcSignals.SignalSet signals);

    [LibraryImport("libc", EntryPoint = "posix_spawnattr_destroy")]
    public static partial int DestroySpawnAttributes(ref Opaque attributes);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_init")]
    public static partial int CreateFileActions(out Opaque fileActions);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_adddup2")]
    public static partial int AddDuplicateAction(ref Opaque fileActions, SafeHandle source, int target);

    [LibraryImport("libc", EntryPoint = "posix_spawn_file_actions_destroy")]
    public static partial int DestroyFileActions(ref Opaque fileActions);

    /// <summary>Space for a structure that only the C library reads and writes.</summary>
    [InlineArray(64)]
    public struct Opaque
    {
        private long _element;
    }

    /// <summary>A <c>siginfo_t</c>, of which only the first fields are needed.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    public readonly record struct LinuxSignalInfo(int Signal, int Error, int Code);
}
