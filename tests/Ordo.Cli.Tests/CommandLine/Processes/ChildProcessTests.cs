namespace Ordo.CommandLine.Tests.Processes;

public sealed class ChildProcessTests
{
    [Theory]
    [InlineData(139, "killed by signal 11", false)]
    [InlineData(2, "exit code 2", true)]
    [InlineData(0, "exit code 0", false)]
    public void The_end_of_a_process_is_told_in_words(int exitCode, string words, bool hasToldWhy)
    {
        var end = new ChildEnd(exitCode, LastError: null);
        Assert.Equal((words, hasToldWhy), ($"{end}", end.HasToldWhy));
    }
}
