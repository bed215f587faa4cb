namespace Ordo.CommandLine;

/// <summary>Fails a command with one line on standard error. The message should say what to do.</summary>
public class CommandException(string message, int exitCode = CommandException.FailureExitCode) : Exception(message)
{
    /// <summary>The exit code of a command that had valid arguments but failed.</summary>
    public const int FailureExitCode = 1;

    /// <summary>The exit code for invalid arguments.</summary>
    public const int UsageExitCode = 2;

    public int ExitCode { get; } = exitCode;

    /// <summary>Reports invalid arguments.</summary>
    public static CommandException Usage(string message) => new(message, UsageExitCode);
}
