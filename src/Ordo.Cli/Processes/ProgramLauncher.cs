using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Ordo.CommandLine;

namespace Ordo.Cli.Processes;

/// <summary>Starts a user's program with the environment of this process.</summary>
internal static class ProgramLauncher
{
    // POSIX shells use the same exit codes.
    private const int NotExecutableExitCode = 126;
    private const int NotFoundExitCode = 127;

    /// <summary>.NET puts this character in place of bytes that are not UTF-8.</summary>
    private const char ReplacementCharacter = '\uFFFD';

    /// <summary>Rejects arguments and environment variables that a program would not receive unchanged.</summary>
    /// <exception cref="CommandException">An argument or a variable is not UTF-8.</exception>
    public static void EnsureUtf8(IEnumerable<string> commandLine)
    {
        if (commandLine.FirstOrDefault(HasLostBytes) is { } argument)
        {
            throw CommandException.Usage($"The argument '{argument}' is not UTF-8. Put the command in a script.");
        }

        foreach (var (name, value) in ReadEnvironment())
        {
            if (HasLostBytes(name) || HasLostBytes(value))
            {
                throw CommandException.Usage($"The environment variable '{name}' is not UTF-8. Unset it.");
            }
        }

        static bool HasLostBytes(string text) => text.Contains(ReplacementCharacter, StringComparison.Ordinal);
    }

    /// <summary>Runs a program with data on its standard input, and returns its exit code.</summary>
    /// <exception cref="CommandException">The program cannot be started.</exception>
    public static async Task<int> RunWithInputAsync(
        IReadOnlyList<string> commandLine,
        IReadOnlyDictionary<string, string> variables,
        ReadOnlyMemory<byte> input
    )
    {
        using var process = StartWithRedirectedInput(commandLine, variables);
        try
        {
            await using var stream = process.StandardInput.BaseStream;
            await stream.WriteAsync(input);
        }
        catch (IOException)
        {
            // The program does not have to read its input. Its exit code says whether it has succeeded.
        }

        await process.WaitForExitAsync();
        return process.ExitCode;
    }

    /// <inheritdoc cref="ProcessTree.Start"/>
    public static RunningProgram Start(
        IReadOnlyList<string> commandLine,
        IEnumerable<KeyValuePair<string, string>> variables
    )
    {
        var environment = ReadEnvironment();
        foreach (var (name, value) in variables)
        {
            environment[name] = value;
        }

        try
        {
            return OperatingSystem.IsWindows()
                ? RunningProgram.StartOnWindows(commandLine, environment)
                : RunningProgram.StartOnUnix(commandLine, environment);
        }
        catch (Win32Exception failure)
        {
            throw DescribeFailure(commandLine[0], failure.NativeErrorCode);
        }
    }

    private static Process StartWithRedirectedInput(
        IReadOnlyList<string> commandLine,
        IReadOnlyDictionary<string, string> variables
    )
    {
        try
        {
            // The shell searches only the PATH. .NET would prefer a file in the current directory.
            var startInfo = OperatingSystem.IsWindows()
                ? WindowsCommand.CreateStartInfo(commandLine)
                : new ProcessStartInfo("/bin/sh", ["-c", "exec \"$@\"", "sh", .. commandLine]);
            startInfo.RedirectStandardInput = true;
            foreach (var (name, value) in variables)
            {
                startInfo.Environment[name] = value;
            }

            return Process.Start(startInfo)!;
        }
        catch (Win32Exception failure)
        {
            throw DescribeFailure(commandLine[0], failure.NativeErrorCode);
        }
    }

    private static Dictionary<string, string> ReadEnvironment()
    {
        var variables = Environment.GetEnvironmentVariables();
        return variables.Keys.Cast<string>().ToDictionary(name => name, name => $"{variables[name]}");
    }

    private static CommandException DescribeFailure(string program, int error)
    {
        var isMissing = error == Libc.NotFoundError; // Windows uses the same number.
        var cause = !isMissing && Directory.Exists(program) ? "Is a directory" : Marshal.GetPInvokeErrorMessage(error);
        return new CommandException(
            $"Cannot start '{program}': {cause}. Specify a program, or an executable script with a #! line.",
            isMissing ? NotFoundExitCode : NotExecutableExitCode
        );
    }
}
