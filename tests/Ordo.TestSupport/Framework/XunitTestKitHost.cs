namespace Ordo.TestSupport;

/// <summary>Connects the test kit to the current test.</summary>
internal sealed class XunitTestKitHost : TestKitHost
{
    private const int MaxErrorLinesPerProcess = 20;

    public override CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    /// <summary>
    /// Resets SIGINT and SIGHUP to their default handling, because a child would otherwise ignore them when the tests
    /// run in the background or under <c>nohup</c>.
    /// </summary>
    public override IReadOnlyList<string> Launcher =>
        OperatingSystem.IsLinux() ? ["/usr/bin/env", "--default-signal=INT,HUP"] : [];

    public override void WriteLine(string message) => TestContext.Current.TestOutputHelper?.WriteLine(message);

    /// <summary>Adds the last lines to the test's output, so that a failure shows what the members logged.</summary>
    public override void RecordErrorLines(string commandLine, IReadOnlyList<string> lines)
    {
        if (lines.Count > 0)
        {
            WriteLine(
                string.Join("\n  ", [$"Standard error of {commandLine}:", .. lines.TakeLast(MaxErrorLinesPerProcess)])
            );
        }
    }

    public override void Require(bool isAvailable, string description)
    {
        Assert.False(
            TestClassification.Current is { Tier: TestTier.Default },
            $"This test needs {description}, so it cannot be in the default tier. Add [Tier(TestTier.Integration)]."
        );

        if (isAvailable)
        {
            return;
        }

        var message = $"This test needs {description}. eng/install-test-deps --all installs the required packages.";
        Assert.False(TestRun.IsCi, message);
        Assert.Skip(message);
    }
}
