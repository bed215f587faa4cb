namespace Ordo.CommandLine;

/// <summary>The name with which the user invoked this program, for printing commands that the user can copy.</summary>
/// <remarks>
/// The <c>./ordo</c> script passes its own name as <c>argv[0]</c>. Printed commands then refer to the script, because
/// the path of the built executable can change.
/// </remarks>
public static class ProgramName
{
    private const string DefaultName = "ordo";

    public static string AsInvoked { get; } = OperatingSystem.IsLinux() ? ReadInvokedName() : DefaultName;

    /// <summary>The absolute path of this program, or null if the program was invoked without a path.</summary>
    public static string? FullPath { get; } =
        AsInvoked.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(AsInvoked) : null;

    private static string ReadInvokedName()
    {
        try
        {
            var commandLine = File.ReadAllText("/proc/self/cmdline");
            var invokedName = commandLine[..Math.Max(0, commandLine.IndexOf('\0', StringComparison.Ordinal))];

            // With `dotnet ordo.dll`, argv[0] names the .NET host instead of this program.
            return invokedName.Length == 0 || Path.GetFileName(invokedName) == "dotnet" ? DefaultName : invokedName;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return DefaultName; // /proc is not mounted.
        }
    }
}
