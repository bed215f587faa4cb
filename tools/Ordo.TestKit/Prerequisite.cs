using System.Diagnostics.CodeAnalysis;

namespace Ordo.TestKit;

/// <summary>Decides what happens to a test or tool that needs more than the .NET SDK.</summary>
public static class Prerequisite
{
    /// <summary>
    /// Declares that the current test has a prerequisite, such as an installed package. Without the prerequisite, the
    /// test fails in CI and is skipped elsewhere. Tests in the default tier must run on any machine, so they always
    /// fail if they call this method. A tool gets a <see cref="TestKitException"/> if the prerequisite is missing.
    /// </summary>
    /// <param name="isAvailable">Whether this machine has the prerequisite.</param>
    /// <param name="description">What is needed, for example "the package chromium".</param>
    public static void Require([DoesNotReturnIf(false)] bool isAvailable, string description) =>
        TestKitHost.Current.Require(isAvailable, description);

    /// <summary>Declares that the current test runs these programs, which must be on the <c>PATH</c>.</summary>
    public static void RequirePrograms(params IReadOnlyList<string> programs)
    {
        foreach (var program in programs)
        {
            Require(IsOnPath(program), $"the program {program}");
        }
    }

    /// <summary>Returns whether a program is on the <c>PATH</c>.</summary>
    public static bool IsOnPath(string program) => FindDirectoryOnPath(program) is not null;

    internal static string? FindDirectoryOnPath(string program)
    {
        var directories = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        return directories.FirstOrDefault(directory => File.Exists(Path.Combine(directory, program)));
    }
}
