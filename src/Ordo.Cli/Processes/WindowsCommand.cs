using System.Buffers;
using System.ComponentModel;
using System.Diagnostics;
using Ordo.CommandLine;

namespace Ordo.Cli.Processes;

/// <summary>Finds a program with PATH and PATHEXT, as PowerShell does.</summary>
/// <remarks>Windows itself would only try .exe, and would prefer a file in the working directory.</remarks>
internal static class WindowsCommand
{
    /// <summary>cmd.exe interprets these characters in the arguments of a batch file, partly even in quotes.</summary>
    private static readonly SearchValues<char> BatchSyntax = SearchValues.Create("\"%!^&|<>\r\n");

    /// <exception cref="Win32Exception">There is no such program.</exception>
    /// <exception cref="CommandException">An argument could run another command.</exception>
    public static ProcessStartInfo CreateStartInfo(IReadOnlyList<string> commandLine)
    {
        var path = ListCandidates(commandLine[0]).FirstOrDefault(File.Exists)
            ?? throw new Win32Exception(Libc.NotFoundError);
        var arguments = commandLine.Skip(1).ToList();
        var isBatchFile = Path.GetExtension(path).ToUpperInvariant() is ".BAT" or ".CMD";
        if (isBatchFile && arguments.Find(argument => argument.AsSpan().ContainsAny(BatchSyntax)) is { } unsafeArgument)
        {
            throw CommandException.Usage(
                $"The batch file '{path}' cannot receive the argument '{unsafeArgument}' unchanged. Pass the value in "
                    + "an environment variable."
            );
        }

        return new ProcessStartInfo(path, arguments);
    }

    private static IEnumerable<string> ListCandidates(string name)
    {
        var directories = Path.GetFileName(name) == name ? ReadList("PATH", "") : ["."];
        var extensions = ReadList("PATHEXT", ".COM;.EXE;.BAT;.CMD");
        return from directory in directories
            from extension in Path.HasExtension(name) ? extensions.Prepend("") : extensions
            select Path.GetFullPath(Path.Combine(directory.Trim('"'), name + extension));
    }

    private static string[] ReadList(string variable, string fallback) =>
        (Environment.GetEnvironmentVariable(variable) ?? fallback).Split(';', StringSplitOptions.RemoveEmptyEntries);
}
