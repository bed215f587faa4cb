namespace Ordo.TestKit;

/// <summary>
/// The server and the clients of the previous release. They are built on first use, and cached under <c>artifacts</c>.
/// </summary>
/// <remarks>Each client comes as the driver of the conformance suite, which reads commands from its input.</remarks>
public sealed class OlderVersionBuild
{
    /// <summary>The commit of 1.0.0-rc.1.</summary>
    private const string BaselineCommit = "5078b0cd2bf7e10d78507fdf62bf7fda477064c7";

    private readonly string _folder = Path.Combine(Repository.Root, "artifacts", "earlier", BaselineCommit);

    private OlderVersionBuild() { }

    public string ExecutablePath => Path.Combine(_folder, "server", "ordo");

    public string DotNetDriverPath => Path.Combine(_folder, "dotnet", "Ordo.ClientDriver");

    /// <summary>The script lies beside the package, so it imports that version.</summary>
    public string PythonDriverPath => Path.Combine(_folder, "python", "driver.py");

    public string NodeDriverPath => Path.Combine(_folder, "typescript", "dist", "driver.js");

    /// <summary>As a <see cref="Prerequisite"/>, the Git repository must contain <see cref="BaselineCommit"/>.</summary>
    public static async Task<OlderVersionBuild> GetOrBuildAsync()
    {
        var build = new OlderVersionBuild();
        if (!Directory.Exists(build._folder))
        {
            await BuildOldCommitAsync(build._folder);
        }

        return build;
    }

    /// <summary>
    /// Builds into a staging directory and then renames it, so that an interrupted build is never cached.
    /// </summary>
    private static async Task BuildOldCommitAsync(string folder)
    {
        using var source = new TemporaryFolder();
        var archive = source["source.tar"];
        Prerequisite.Require(
            TestChildProcess.Run(Repository.Root, "git", "archive", "--output", archive, BaselineCommit).ExitCode == 0,
            $"a git clone that has the commit {BaselineCommit} (git fetch --unshallow)"
        );
        var staging = Directory.CreateDirectory($"{folder}.{Environment.ProcessId}").FullName;
        await TestChildProcess.RunCheckedAsync("tar", "-C", source.Path, "-xf", archive, "--exclude=systems");

        await BuildTypeScriptAsync(source["clients/typescript"], Path.Combine(staging, "typescript"));
        await TestChildProcess.RunCheckedAsync("cp", "-R", source["clients/python"], staging);
        File.Copy(source["clients/python/tests/driver.py"], Path.Combine(staging, "python", "driver.py"));
        await BuildDotNetAsync(source["src/Ordo.Cli"], Path.Combine(staging, "server"));
        await BuildDotNetAsync(source["tests/Ordo.ClientDriver"], Path.Combine(staging, "dotnet"));
        Directory.Move(staging, folder);
    }

    private static Task BuildDotNetAsync(string project, string output)
    {
        // MSBuild nodes that outlive the command would keep its output open.
        string[] options = ["-c", "Release", "-v", "q", "-p:RunAnalyzers=false", "-nodeReuse:false"];
        return TestChildProcess.RunCheckedAsync("dotnet", ["build", project, "-o", output, .. options]);
    }

    /// <summary>Compiles the package and its driver with the compiler of the working tree.</summary>
    private static async Task BuildTypeScriptAsync(string package, string output)
    {
        var tools = Repository.GetFullPath("clients/typescript/node_modules");
        Prerequisite.Require(Directory.Exists(tools), "the npm packages of clients/typescript");
        foreach (var project in new[] { package, $"{package}/tests" })
        {
            string[] arguments = ["--project", project, "--typeRoots", $"{tools}/@types"];
            await TestChildProcess.RunCheckedAsync($"{tools}/.bin/tsc", arguments);
        }

        await TestChildProcess.RunCheckedAsync("cp", "-R", $"{package}/tests", output);
        var modules = Directory.CreateDirectory(Path.Combine(output, "node_modules")).FullName;
        await TestChildProcess.RunCheckedAsync("cp", "-R", package, Path.Combine(modules, "ordo-client"));
    }
}
