namespace Ordo.TestSupport;

/// <summary>A program that has ended.</summary>
public sealed record ProcessResult(int ExitCode, IReadOnlyList<string> OutputLines, IReadOnlyList<string> ErrorLines)
{
    /// <summary>
    /// Fails unless it ended with this code, no output, and exactly one line on standard error with these words.
    /// </summary>
    public void AssertFailedWithOneErrorLine(int exitCode, params IReadOnlyList<string> fragments)
    {
        Assert.Equal(exitCode, ExitCode);
        Assert.Empty(OutputLines);
        var line = Assert.Single(ErrorLines);
        Assert.All(fragments, fragment => Assert.Contains(fragment, line, StringComparison.Ordinal));
    }

    /// <summary>The output of a program that succeeded.</summary>
    public IReadOnlyList<string> AssertSuccess()
    {
        // A program that runs in a terminal writes its errors to standard output.
        var lastLines = ErrorLines.Count > 0 ? ErrorLines : OutputLines.TakeLast(20);
        Assert.True(ExitCode == 0, $"The exit code was {ExitCode}: {string.Join(" | ", lastLines)}");
        return OutputLines;
    }
}
