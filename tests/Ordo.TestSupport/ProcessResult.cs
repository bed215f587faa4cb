namespace Ordo.TestSupport;

/// <summary>The exit code and output of a process.</summary>
public sealed record ProcessResult(int ExitCode, IReadOnlyList<string> OutputLines, IReadOnlyList<string> ErrorLines)
{
    /// <summary>
    /// Asserts that the process exited with the given code and wrote nothing to standard output. Standard error must be
    /// a single line that contains all the given fragments.
    /// </summary>
    public void AssertFailedWithOneErrorLine(int exitCode, params IReadOnlyList<string> fragments)
    {
        Assert.Equal(exitCode, ExitCode);
        Assert.Empty(OutputLines);
        var line = Assert.Single(ErrorLines);
        foreach (var fragment in fragments)
        {
            // Assert.Contains would truncate the line, which is often the only evidence of a rare failure.
            Assert.True(line.Contains(fragment, StringComparison.Ordinal), $"Expected '{fragment}' in: {line}");
        }
    }

    /// <summary>Asserts that the exit code is 0 and returns the standard output.</summary>
    public IReadOnlyList<string> AssertSuccess()
    {
        // A program that runs in a terminal writes its errors to standard output, so report the end of that output if
        // standard error is empty.
        var lastLines = ErrorLines.Count > 0 ? ErrorLines : OutputLines.TakeLast(20);
        Assert.True(ExitCode == 0, $"The exit code was {ExitCode}: {string.Join(" | ", lastLines)}");
        return OutputLines;
    }
}
