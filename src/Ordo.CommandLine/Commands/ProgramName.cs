namespace Ordo.CommandLine;

/// <summary>How the caller named this program, for lines that are to be typed again.</summary>
/// <remarks>
/// The script <c>./ordo</c> hands its name down as the first word of the process: it stays in place, a build does not.
/// </remarks>
public static class ProgramName
{
    private const string DefaultName = "ordo";

    public static string AsInvoked { get; } = ReadInvokedName();

    /// <summary>As it can be typed in any directory; null when what was typed was no path.</summary>
    public static string? FullPath { get; } =
        AsInvoked.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(AsInvoked) : null;

    private static string ReadInvokedName()
    {
        try
        {
            var commandLine = File.ReadAllText("/proc/self/cmdline");
            var invokedName = commandLine[..Math.Max(0, commandLine.IndexOf('\0', StringComparison.Ordinal))];

            // Started as `dotnet ordo.dll`, the first word is not this program.
            return invokedName.Length == 0 || Path.GetFileName(invokedName) == "dotnet" ? DefaultName : invokedName;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return DefaultName; // No such file outside Linux.
        }
    }
}
