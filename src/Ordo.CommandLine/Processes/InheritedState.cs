using System.Globalization;
using System.Text;

namespace Ordo.CommandLine;

/// <summary>What this Unix process has inherited from its caller, and must pass on to a user's program.</summary>
/// <remarks>
/// Arguments and variables are bytes, because .NET strings lose anything that is not UTF-8. The runtime also overwrites
/// some settings before <c>Main</c> runs. Those are known only if the <c>./ordo</c> script has saved them in variables.
/// </remarks>
internal static class InheritedState
{
    public const string SavedVariablePrefix = "_ORDO_SAVED_";

    public static Libc.SignalSet BlockedSignals { get; private set; }

    /// <summary>The caller's soft limit on open files, or null if it was not saved.</summary>
    public static ulong? OpenFileLimit =>
        ulong.TryParse(GetSaved("FILE_LIMIT"), CultureInfo.InvariantCulture, out var limit) ? limit : null;

    public static bool IgnoresSigPipe => GetSaved("TRAPS").Contains("PIPE", StringComparison.Ordinal);

    public static bool IgnoresSigTerm => GetSaved("TRAPS").Contains("TERM", StringComparison.Ordinal);

    /// <summary>
    /// Enables SIGCHLD, without which .NET never notices that a child has exited, and records the blocked signals. The
    /// main thread must call this method before it uses the console, signals or processes.
    /// </summary>
    public static void Initialize()
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        _ = Libc.ExchangeSignalAction(Libc.SigChld, action: 0, out var current);
        if (current.Handler == Libc.IgnoreSignalHandler)
        {
            Libc.SetSignalHandler(Libc.SigChld, Libc.DefaultSignalHandler);
        }

        _ = Libc.ChangeSignalMask(Libc.UnblockSignals, Libc.SignalSet.Of(Libc.SigChld), out var blocked);
        BlockedSignals = blocked;
    }

    /// <summary>Returns the name of this program, followed by its arguments.</summary>
    public static byte[][] ReadCommandLine() =>
        TryReadStrings("/proc/self/cmdline") ?? [.. Environment.GetCommandLineArgs().Select(Encoding.UTF8.GetBytes)];

    /// <summary>Returns the environment variables in the form <c>NAME=VALUE</c>.</summary>
    public static byte[][] ReadEnvironment() => TryReadStrings("/proc/self/environ") ?? EncodeEnvironment();

    private static byte[][] EncodeEnvironment()
    {
        var variables = Environment.GetEnvironmentVariables();
        return [.. variables.Keys.Cast<string>().Select(name => Encoding.UTF8.GetBytes($"{name}={variables[name]}"))];
    }

    private static string GetSaved(string name) => Environment.GetEnvironmentVariable(SavedVariablePrefix + name) ?? "";

    /// <summary>Reads a file of strings that each end with a zero byte.</summary>
    private static byte[][]? TryReadStrings(string path)
    {
        try
        {
            var content = File.ReadAllBytes(path);
            var strings = new List<byte[]>();
            foreach (var range in new ReadOnlySpan<byte>(content).Split((byte)0))
            {
                strings.Add(content[range]);
            }

            return [.. strings.SkipLast(1)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null; // Only Linux has these files.
        }
    }
}
