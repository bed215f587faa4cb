using System.ComponentModel;
using System.Diagnostics;

namespace Ordo.Storage.Tests;

/// <summary>Runs an external program and waits for it to exit.</summary>
internal static class ExternalProgram
{
    /// <summary>Returns the exit code, or null if the program could not be started.</summary>
    public static int? RunAndGetExitCode(string program, params string[] arguments)
    {
        try
        {
            var startInfo = new ProcessStartInfo(program, arguments)
            {
                UseShellExecute = false,
                RedirectStandardError = true,
                RedirectStandardOutput = true,
            };
            using var process = Process.Start(startInfo)!;
            process.WaitForExit();
            return process.ExitCode;
        }
        catch (Win32Exception)
        {
            return null;
        }
    }
}
