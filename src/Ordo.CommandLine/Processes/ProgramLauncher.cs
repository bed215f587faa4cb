using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Ordo.CommandLine;

/// <summary>Starts a user's program the way a shell does, but without interpreting its arguments.</summary>
internal static class ProgramLauncher
{
    // POSIX shells use the same exit codes.
    private const int NotExecutableExitCode = 126;
    private const int NotFoundExitCode = 127;

    private const int FileNotFoundError = 2; // Unix and Windows use the same number.
    private const string DefaultPath = "/usr/bin:/bin";

    /// <inheritdoc cref="ProcessTree.Start"/>
    public static Process Start(IReadOnlyList<string> commandLine, IReadOnlyDictionary<string, string> variables)
    {
        var startInfo = new ProcessStartInfo(commandLine[0], commandLine.Skip(1));
        foreach (var (name, value) in variables)
        {
            startInfo.Environment[name] = value;
        }

        try
        {
            return OperatingSystem.IsWindows() ? Process.Start(startInfo)! : StartOnUnix(startInfo);
        }
        catch (Win32Exception failure)
        {
            // .NET rejects a directory by itself, without a meaningful error number.
            var isDirectory = Path.IsPathRooted(startInfo.FileName) && Directory.Exists(startInfo.FileName);
            var cause = isDirectory ? "Is a directory" : Marshal.GetPInvokeErrorMessage(failure.NativeErrorCode);
            var isMissing = !isDirectory && failure.NativeErrorCode == FileNotFoundError;
            throw new CommandException(
                $"Cannot start '{commandLine[0]}': {cause}. Specify an executable file or a program on the PATH.",
                isMissing ? NotFoundExitCode : NotExecutableExitCode
            );
        }
    }

    [UnsupportedOSPlatform("windows")]
    private static Process StartOnUnix(ProcessStartInfo startInfo)
    {
        // Given only a name, .NET would prefer a file in the current directory to the program on the PATH.
        var name = startInfo.FileName;
        startInfo.FileName = Path.GetFullPath(name.Contains('/', StringComparison.Ordinal) ? name : FindOnPath(name));

        // .NET ignores SIGPIPE. A child would inherit that setting, which breaks pipelines such as `yes | head`.
        var previousHandler = Libc.SetSignalHandler(Libc.SigPipe, Libc.DefaultSignalHandler);
        try
        {
            return Process.Start(startInfo)!;
        }
        finally
        {
            Libc.SetSignalHandler(Libc.SigPipe, previousHandler);
        }
    }

    [UnsupportedOSPlatform("windows")]
    private static string FindOnPath(string name) =>
        (Environment.GetEnvironmentVariable("PATH") ?? DefaultPath)
            .Split(Path.PathSeparator)
            .Select(directory => Path.Combine(directory, name))
            .FirstOrDefault(path => File.Exists(path) && File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute))
        ?? throw new Win32Exception(FileNotFoundError);
}
