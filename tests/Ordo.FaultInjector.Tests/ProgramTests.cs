namespace Ordo.FaultInjector.Tests;

/// <summary>Runs the program behind <c>./test faults</c>.</summary>
public sealed class ProgramTests
{
    private static string Executable => Repository.GetExecutablePath("Ordo.FaultInjector", "Ordo.FaultInjector");

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Patches_apply_to_the_current_sources()
    {
        Prerequisite.RequirePrograms("git");
        foreach (var bug in InjectedBug.All)
        {
            (
                await TestChildProcess.RunAsync(Repository.Root, "git", ["apply", "--check", bug.PatchPath])
            ).AssertSuccess();
        }
    }

    [Theory]
    [InlineData("raft", 120)]
    [InlineData("etcd", 120)]
    [Part(TestPart.Faults)]
    [Kind(TestKind.Exclusive)]
    public Task Run_finds_no_violation(string backend, int seconds) =>
        AssertSucceedsAsync(CreateOptions(backend, seconds));

    /// <summary>CI has no time for a native build, so this run uses the ordinary one.</summary>
    [Theory]
    [InlineData("raft")]
    [InlineData("etcd")]
    [Tier(TestTier.Integration)]
    [Kind(TestKind.Exclusive)]
    public Task Short_run_finds_no_violation(string backend) =>
        AssertSucceedsAsync(
            $"--backend={backend}",
            "--seconds=20",
            $"--seed={TestSeed.Get()}",
            $"--ordo={Repository.OrdoExecutablePath}",
            "--only",
            "kill",
            "power-loss",
            "partition"
        );

    [Fact]
    [Part(TestPart.Faults)]
    [Kind(TestKind.Exclusive)]
    public Task Short_soak_finds_no_violation() => AssertSucceedsAsync(["--soak", .. CreateOptions("raft", 60)]);

    [Theory]
    [InlineData("raft", 180)]
    [InlineData("etcd", 90)]
    [Part(TestPart.Faults)]
    [Kind(TestKind.Exclusive)]
    public Task Hostile_clients_do_no_harm(string backend, int seconds) =>
        AssertSucceedsAsync(["hostile", .. CreateOptions(backend, seconds)]);

    /// <summary>The transactions of the second attack are still being applied when the third begins.</summary>
    [Fact]
    [Part(TestPart.Faults)]
    [Kind(TestKind.Exclusive)]
    public Task Large_transactions_do_not_delay_another_user() =>
        AssertSucceedsAsync([
            "hostile",
            .. CreateOptions("raft", seconds: 60),
            "--only",
            "flood:*:zk.*:*",
            "flood:writer:zk.Multi.*:distinct-2048",
            "never-read:*:*:large",
        ]);

    /// <summary>
    /// Checks that a run can fail. The other bugs are left to a manual run, because each needs a build.
    /// </summary>
    [Fact]
    [Part(TestPart.Faults)]
    [Kind(TestKind.Exclusive)]
    public Task Run_finds_an_injected_bug() => AssertSucceedsAsync("injected-bugs", "fence-header-ignored");

    private static string[] CreateOptions(string backend, int seconds)
    {
        string[] options = [$"--backend={backend}", $"--seconds={seconds}", $"--seed={TestSeed.Get()}"];
        var hasExecutable = Environment.GetEnvironmentVariable("ORDO_EXE") is { Length: > 0 };
        return hasExecutable ? [.. options, $"--ordo={Repository.OrdoExecutablePath}"] : options;
    }

    private static async Task AssertSucceedsAsync(params string[] arguments)
    {
        var missing = Sandbox.FindMissingPrerequisite(Backend.Etcd);
        Prerequisite.Require(missing is null, missing ?? "");
        await using var process = TestChildProcess.Start(Repository.Root, Executable, arguments);

        var exitCode = await process.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);

        Assert.True(exitCode == 0, string.Join('\n', [.. process.ErrorLines, .. process.OutputLines]));

        // Keep the measurements of a run that has passed, such as how close a wait came to its limit.
        await File.AppendAllLinesAsync(
            Repository.GetFullPath("artifacts/faults/passed-runs.txt"),
            [$"$ ./test faults {string.Join(' ', arguments)}", .. process.ErrorLines, .. process.OutputLines],
            TestContext.Current.CancellationToken
        );
    }
}
