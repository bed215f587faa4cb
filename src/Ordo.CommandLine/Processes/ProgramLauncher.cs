using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;

namespace Ordo.CommandLine;

/// <summary>Starts a user's program the way <c>execvp</c> does.</summary>
internal static class ProgramLauncher
{
    // POSIX shells use the same exit codes.
    private const int NotExecutableExitCode = 126;
    private const int NotFoundExitCode = 127;

    /// <inheritdoc cref="ProcessTree.Start"/>
    public static RunningProgram Start(IReadOnlyList<string> commandLine, IReadOnlyDictionary<string, string> variables)
    {
        try
        {
            return OperatingSystem.IsWindows()
                ? StartOnWindows(commandLine, variables)
                : StartOnUnix(InheritedState.ReadCommandLine()[^commandLine.Count..], variables);
        }
        catch (Win32Exception failure)
        {
            throw DescribeFailure(commandLine[0], failure.NativeErrorCode);
        }
    }

    /// <summary>Starts this program again with the same arguments and environment. Requires Linux.</summary>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public static RunningProgram StartSelf()
    {
        var path = Environment.ProcessPath!;
        try
        {
            var commandLine = InheritedState.ReadCommandLine();
            var environment = InheritedState.ReadEnvironment();
            return RunningProgram.StartOnUnix(watchdogVariables =>
                PosixSpawn.Start(Encoding.UTF8.GetBytes(path), commandLine, [.. environment, .. watchdogVariables])
            );
        }
        catch (Win32Exception failure)
        {
            throw DescribeFailure(path, failure.NativeErrorCode);
        }
    }

    private static RunningProgram StartOnWindows(
        IReadOnlyList<string> commandLine,
        IReadOnlyDictionary<string, string> variables
    )
    {
        var startInfo = WindowsCommand.CreateStartInfo(commandLine);
        foreach (var (name, value) in variables)
        {
            startInfo.Environment[name] = value;
        }

        return RunningProgram.StartOnWindows(startInfo);
    }

    private static RunningProgram StartOnUnix(byte[][] commandLine, IReadOnlyDictionary<string, string> variables)
    {
        var environment = InheritedState.ReadEnvironment().ToList();
        RemoveByPrefix(InheritedState.SavedVariablePrefix);
        foreach (var (name, value) in variables)
        {
            RemoveByPrefix($"{name}=");
            environment.Add(Encoding.UTF8.GetBytes($"{name}={value}"));
        }

        return RunningProgram.StartOnUnix(watchdogVariables =>
            SpawnFromPath(commandLine, [.. environment, .. watchdogVariables])
        );

        void RemoveByPrefix(string prefix) =>
            environment.RemoveAll(entry => entry.AsSpan().StartsWith(Encoding.UTF8.GetBytes(prefix)));
    }

    /// <summary>Starts the first file on the PATH that this user can execute, and returns the process ID.</summary>
    private static int SpawnFromPath(byte[][] commandLine, byte[][] environment)
    {
        var error = Libc.NotFoundError;
        foreach (var path in ListCandidatePaths(commandLine[0], environment))
        {
            try
            {
                return PosixSpawn.Start(path, commandLine, environment);
            }
            catch (Win32Exception failure) when (failure.NativeErrorCode == Libc.ExecutableFormatError)
            {
                // POSIX treats an executable file without a #! line as a shell script.
                var shell = "/bin/sh"u8.ToArray();
                return PosixSpawn.Start(shell, [shell, path, .. commandLine[1..]], environment);
            }
            catch (Win32Exception failure) when (failure.NativeErrorCode == Libc.AccessDeniedError)
            {
                error = Libc.AccessDeniedError;
            }
            catch (Win32Exception failure)
                when (failure.NativeErrorCode is Libc.NotFoundError or Libc.NotDirectoryError)
            {
                // A later directory may contain the program.
            }
        }

        throw new Win32Exception(error);
    }

    private static List<byte[]> ListCandidatePaths(byte[] name, byte[][] environment)
    {
        if (name.Contains((byte)'/'))
        {
            return [name];
        }

        var variable = Array.Find(environment, entry => entry.AsSpan().StartsWith("PATH="u8));
        var directories = variable is null ? "/bin:/usr/bin"u8 : variable.AsSpan("PATH=".Length);
        var paths = new List<byte[]>();
        foreach (var range in directories.Split((byte)':'))
        {
            // An empty entry stands for the working directory.
            var directory = directories[range];
            paths.Add(directory.IsEmpty ? name : [.. directory, (byte)'/', .. name]);
        }

        return paths;
    }

    private static CommandException DescribeFailure(string program, int error)
    {
        var isMissing = error == Libc.NotFoundError; // Windows uses the same number.
        var cause = !isMissing && Directory.Exists(program) ? "Is a directory" : Marshal.GetPInvokeErrorMessage(error);
        return new CommandException(
            $"Cannot start '{program}': {cause}. Specify an executable file or a program on the PATH.",
            isMissing ? NotFoundExitCode : NotExecutableExitCode
        );
    }
}
