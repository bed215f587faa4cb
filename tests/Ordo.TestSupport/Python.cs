using System.Collections.Concurrent;

namespace Ordo.TestSupport;

/// <summary>Runs Python scripts that act as independently implemented clients and servers.</summary>
public static class Python
{
    /// <summary>
    /// The distribution's interpreter, which sees the packages that <c>eng/install-test-deps</c> installs.
    /// </summary>
    public const string InterpreterPath = "/usr/bin/python3";

    private static readonly ConcurrentDictionary<string, bool> CanImportCache = new();

    /// <summary>
    /// Starts a script. If Python or a package is missing, the test fails in CI and is skipped elsewhere.
    /// </summary>
    /// <param name="script">The path of the script, relative to the output directory of the tests.</param>
    /// <param name="packages">
    /// The modules that it imports from outside the standard library, for example <c>zmq</c>.
    /// </param>
    /// <param name="arguments">Its command-line arguments.</param>
    public static TestChildProcess StartScript(
        string script,
        IReadOnlyList<string> packages,
        params IReadOnlyList<string> arguments
    )
    {
        RequirePackages(packages);
        return TestChildProcess.Start(
            AppContext.BaseDirectory,
            InterpreterPath,
            ["-u", Path.Combine(AppContext.BaseDirectory, script), .. arguments]
        );
    }

    /// <summary>Declares Python and the given modules as a <see cref="Prerequisite"/> of the current test.</summary>
    public static void RequirePackages(params IReadOnlyList<string> packages)
    {
        Prerequisite.Require(File.Exists(InterpreterPath), InterpreterPath);
        foreach (var package in packages)
        {
            Prerequisite.Require(CanImportCache.GetOrAdd(package, CanImport), $"the Python module {package}");
        }
    }

    private static bool CanImport(string package) =>
        TestChildProcess.Run(".", InterpreterPath, "-c", $"import {package}").ExitCode == 0;
}
