namespace Ordo.TestKit;

/// <summary>The exit code and output of a process.</summary>
public sealed record ProcessResult(int ExitCode, IReadOnlyList<string> OutputLines, IReadOnlyList<string> ErrorLines)
{
    private const int MaxLinesInMessage = 50;

    /// <summary>
    /// Asserts that the process exited with the given code and wrote nothing to standard output. Standard error must be
    /// a single line that contains all the given fragments.
    /// </summary>
    public void AssertFailedWithOneErrorLine(int exitCode, params IReadOnlyList<string> fragments)
    {
        var hasExpectedError =
            ErrorLines is [var line] && fragments.All(fragment => line.Contains(fragment, StringComparison.Ordinal));
        if (ExitCode != exitCode || OutputLines.Count > 0 || !hasExpectedError)
        {
            throw new TestKitException(
                $"Expected exit code {exitCode} and only one error line with [{string.Join(", ", fragments)}]. {this}"
            );
        }
    }

    /// <summary>Asserts that the exit code is 0 and returns the standard output.</summary>
    public IReadOnlyList<string> AssertSuccess() =>
        ExitCode == 0 ? OutputLines : throw new TestKitException(ToString());

    public override string ToString() => $"The exit code was {ExitCode}.\n{FormatOutput(OutputLines, ErrorLines)}";

    internal static string FormatOutput(IReadOnlyList<string> outputLines, IReadOnlyList<string> errorLines) =>
        string.Join(
            '\n',
            [
                "Standard output:",
                .. outputLines.TakeLast(MaxLinesInMessage),
                "Standard error:",
                .. errorLines.TakeLast(MaxLinesInMessage),
            ]
        );
}
