using Ordo.CommandLine;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Tests.Shared;

public sealed class DemoRunnerTests
{
    private readonly TestClock _clock = new();

    [Fact]
    public async Task A_failed_check_ends_the_demo_and_shows_the_values()
    {
        var directory = "";
        var result = await RunAsync(
            demo =>
            {
                directory = demo.DataDirectory;
                demo.CheckEqual([1], [1], "The first ID is 1.");
                demo.CheckEqual([1, 2], [1, 1], "The IDs are distinct.");
                return Task.CompletedTask;
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal((DemoOutcome.Failed, 1), (result.Outcome, result.PassedCheckCount));
        Assert.EndsWith("Expected [1, 2], but got [1, 1].", result.Summary, StringComparison.Ordinal);
        Assert.False(Directory.Exists(directory));
    }

    [Fact]
    public async Task A_demo_that_makes_no_progress_fails_and_names_its_step()
    {
        var result = await RunAsync(
            demo =>
            {
                demo.BeginStep("Elect a leader.");
                _clock.Advance(DemoRunner.TimeLimit);
                return demo.WaitUntilAsync(() => Task.FromResult(false));
            },
            TestContext.Current.CancellationToken
        );

        Assert.Equal(DemoOutcome.Failed, result.Outcome);
        Assert.EndsWith("Elect a leader.", result.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_missing_library_is_reported_with_the_install_command()
    {
        var result = await RunAsync(
            _ => throw new MissingLibraryException("Install it."),
            TestContext.Current.CancellationToken
        );
        Assert.Equal((DemoOutcome.NotRun, "not run. Install it."), (result.Outcome, result.Summary));
    }

    [Fact]
    public Task An_interrupt_fails_the_command() =>
        Assert.ThrowsAsync<CommandException>(() =>
            RunAsync(demo => demo.WaitUntilAsync(() => Task.FromResult(false)), new CancellationToken(canceled: true))
        );

    [Fact]
    public void The_exit_code_is_zero_only_if_a_demo_ran_and_none_failed()
    {
        Assert.Equal(0, DemoCommand.GetExitCode([DemoOutcome.Passed, DemoOutcome.NotRun]));
        Assert.Equal(1, DemoCommand.GetExitCode([DemoOutcome.Passed, DemoOutcome.Failed]));
        Assert.Equal(1, DemoCommand.GetExitCode([DemoOutcome.NotRun]));
    }

    private Task<DemoResult> RunAsync(Func<Demo, Task> play, CancellationToken interrupt) =>
        new DemoRunner(TextWriter.Null, basePort: 0, _clock).RunAsync(
            new ReferenceSystem("example", Document: 1, "An example.", () => [], play),
            interrupt
        );
}
