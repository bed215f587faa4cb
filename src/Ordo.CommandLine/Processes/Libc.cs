using System.Runtime.InteropServices;

namespace Ordo.CommandLine;

/// <summary>The Unix process functions that .NET does not offer.</summary>
internal static partial class Libc
{
    public const int SigHup = 1;
    public const int SigInt = 2;
    public const int SigQuit = 3;
    public const int SigKill = 9;
    public const int SigPipe = 13;
    public const int SigTerm = 15;
    public const int LinuxSigTstp = 20;

    public const nint DefaultSignalHandler = 0; // SIG_DFL
    public const nint IgnoreSignalHandler = 1; // SIG_IGN
    public const int NoHang = 1; // WNOHANG
    public const int SetChildSubreaper = 36; // PR_SET_CHILD_SUBREAPER

    [LibraryImport("libc", EntryPoint = "kill")]
    public static partial int Kill(int processId, int signal);

    [LibraryImport("libc", EntryPoint = "signal")]
    public static partial nint SetSignalHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "waitpid")]
    public static partial int WaitPid(int processId, out int status, int options);

    [LibraryImport("libc", EntryPoint = "prctl")]
    public static partial int Prctl(int operation, nuint value);
}
