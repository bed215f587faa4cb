namespace Ordo.CommandLine.Tests.Processes;

public sealed class ChildProcessTests
{
    [Theory]
    [InlineData(139, "killed by signal 11", false)]
    [InlineData(2, "exit code 2", true)]
    [InlineData(0, "exit code 0", false)]
    public void Exit_describes_the_code_or_signal_and_whether_an_error_was_reported(
        int exitCode,
        string description,
        bool hasReportedError
    )
    {
        var exit = new ChildExit(exitCode, LastErrorLine: null);
        Assert.Equal((description, hasReportedError), ($"{exit}", exit.HasReportedError));
    }
}
