namespace Ordo.CommandLine;

/// <summary>Ends a verb with one line on standard error, which says what to do.</summary>
public class CommandException(string message, int exitCode = CommandException.FailureExitCode) : Exception(message)
{
    /// <summary>The exit code of a verb that was called rightly and could not do its job.</summary>
    public const int FailureExitCode = 1;

    /// <summary>The exit code of a call that makes no sense.</summary>
    public const int UsageExitCode = 2;

    public int ExitCode { get; } = exitCode;
}
