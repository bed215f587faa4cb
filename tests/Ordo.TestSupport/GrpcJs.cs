namespace Ordo.TestSupport;

/// <summary>Runs Node.js programs that use @grpc/grpc-js, which <c>eng/install-test-deps</c> installs.</summary>
public static class GrpcJs
{
    /// <summary>
    /// The directory of the installed npm packages. The file <c>tests/Ordo.TestSupport/Node/package.json</c> lists
    /// them.
    /// </summary>
    public static string NodeModulesDirectory { get; } =
        Path.Combine(Repository.Root, "artifacts", "grpc-js", "node_modules");

    /// <summary>Starts a script from the output directory of the tests.</summary>
    public static TestChildProcess StartScript(string script, params IReadOnlyList<string> arguments)
    {
        Prerequisite.RequirePrograms("node");
        Prerequisite.Require(
            Directory.Exists(Path.Combine(NodeModulesDirectory, "@grpc/grpc-js")),
            "the npm package @grpc/grpc-js"
        );
        var environment = new Dictionary<string, string> { ["NODE_PATH"] = NodeModulesDirectory };
        return TestChildProcess.Start(
            AppContext.BaseDirectory,
            "node",
            [Path.Combine(AppContext.BaseDirectory, script), .. arguments],
            environment
        );
    }
}
