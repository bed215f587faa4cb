using System.Runtime.InteropServices;

namespace Ordo.Shared;

/// <summary>The Unix functions for signal handlers and signal masks, for 64-bit Linux and macOS.</summary>
/// <remarks>Each project compiles its own copy, because an import cannot take a struct of another assembly.</remarks>
internal static partial class LibcSignals
{
    public const nint DefaultSignalHandler = 0; // SIG_DFL
    public const nint IgnoreSignalHandler = 1; // SIG_IGN

    public static int SigChld => OperatingSystem.IsLinux() ? 17 : 20;

    public static int BlockSignals => OperatingSystem.IsLinux() ? 0 : 1; // SIG_BLOCK

    public static int UnblockSignals => OperatingSystem.IsLinux() ? 1 : 2; // SIG_UNBLOCK

    [LibraryImport("libc", EntryPoint = "signal")]
    public static partial nint SetSignalHandler(int signal, nint handler);

    [LibraryImport("libc", EntryPoint = "sigaction")]
    public static partial int ExchangeSignalAction(int signal, nint action, out SignalAction previous);

    [LibraryImport("libc", EntryPoint = "sigprocmask")]
    public static partial int ChangeSignalMask(int operation, in SignalSet signals, out SignalSet previous);

    /// <summary>A <c>sigset_t</c>, in which bit N - 1 stands for signal N.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    public readonly record struct SignalSet(ulong Bits)
    {
        public static SignalSet Of(int signal) => new(1UL << (signal - 1));

        public SignalSet With(int signal) => new(Bits | Of(signal).Bits);
    }

    /// <summary>A <c>struct sigaction</c>, of which only the first field is needed.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 256)]
    public readonly record struct SignalAction(nint Handler);
}
