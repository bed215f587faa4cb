using System.Diagnostics.CodeAnalysis;

namespace Ordo.TestSupport;

/// <summary>Decides what happens to a test that needs more than the .NET SDK.</summary>
public static class Prerequisite
{
    /// <summary>
    /// Declares that the current test has a prerequisite, such as an installed package. Without the prerequisite, the
    /// test fails in CI and is skipped elsewhere. Tests in the default tier must run on any machine, so they always
    /// fail if they call this method.
    /// </summary>
    /// <param name="isAvailable">Whether this machine has the prerequisite.</param>
    /// <param name="description">What is needed, for example "the package chromium".</param>
    public static void Require([DoesNotReturnIf(false)] bool isAvailable, string description)
    {
        Assert.False(
            TestClassification.Current is { Tier: TestTier.Default },
            $"This test needs {description}, so it cannot be in the default tier. Add [Tier(TestTier.Integration)]."
        );

        if (isAvailable)
        {
            return;
        }

        var message = $"This test needs {description}. eng/install-test-deps installs the required packages.";
        Assert.False(TestRun.IsCi, message);
        Assert.Skip(message);
    }

    /// <summary>Declares that the current test runs these programs, which must be on the <c>PATH</c>.</summary>
    public static void RequirePrograms(params IReadOnlyList<string> programs)
    {
        foreach (var program in programs)
        {
            Require(IsOnPath(program), $"the program {program}");
        }
    }

    /// <summary>Returns whether a program is on the <c>PATH</c>.</summary>
    public static bool IsOnPath(string program)
    {
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        return directories.Any(directory => File.Exists(Path.Combine(directory, program)));
    }
}
