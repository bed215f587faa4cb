using System.Text.Json;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>A process that uses the Python or the TypeScript client. It times the slices itself.</summary>
/// <remarks>
/// It reads its settings and then each slice as one line of JSON, and answers each slice with one line.
/// </remarks>
internal sealed class ScriptDriver(TestChildProcess process) : IDriver
{
    public const string PythonPath = "/usr/bin/python3";

    private static string ScriptFolder => Repository.GetFullPath("tools/Ordo.Benchmarks/Interfaces/Drivers");

    public static string NodeModulesPath => Repository.GetFullPath("clients/typescript/node_modules");

    /// <param name="clients">The folder <c>clients</c> of a checkout.</param>
    /// <param name="mode">Either <c>threads</c> or <c>asyncio</c>.</param>
    public static Task<IDriver> StartPythonAsync(BenchCluster cluster, string clients, string mode) =>
        StartAsync(
            cluster,
            PythonPath,
            ["-B", $"{ScriptFolder}/python_driver.py", mode],
            new() { ["PYTHONPATH"] = $"{clients}/python" }
        );

    /// <summary>Compiles the client and the driver outside the checkout, and starts the driver.</summary>
    public static async Task<IDriver> StartTypeScriptAsync(BenchCluster cluster, string clients)
    {
        var folder = cluster.Own(new TemporaryFolder());
        File.Copy($"{ScriptFolder}/driver.mts", folder["driver.mts"]);
        await CompileAsync("--project", $"{clients}/typescript", "--outDir", folder["node_modules/ordo-client/dist"]);
        File.Copy($"{clients}/typescript/package.json", folder["node_modules/ordo-client/package.json"]);

        // Another version of the client can have other types for a feature that the run does not select.
        var isCurrent = clients == Repository.GetFullPath("clients");
        await CompileAsync(
            folder["driver.mts"],
            isCurrent ? "--strict" : "--noCheck",
            "--skipLibCheck",
            "--target",
            "es2022",
            "--module",
            "nodenext"
        );
        return await StartAsync(cluster, "node", [folder["driver.mjs"]], []);

        static Task CompileAsync(params string[] arguments) =>
            TestChildProcess.RunCheckedAsync(
                $"{NodeModulesPath}/.bin/tsc",
                [.. arguments, "--typeRoots", $"{NodeModulesPath}/@types"]
            );
    }

    public bool Offers(Feature feature) =>
        feature.Name is "ids" or "keys" or "numbers" or "publishing" or "consuming" or "locks";

    public async Task<SliceResult> RunAsync(Slice slice)
    {
        await process.WriteInputLineAsync(JsonSerializer.Serialize(slice, JsonSerializerOptions.Web));
        var line = await process.WaitForNextOutputLineAsync(line => line.StartsWith('{'));
        return JsonSerializer.Deserialize<SliceResult>(line, JsonSerializerOptions.Web)!;
    }

    private static async Task<IDriver> StartAsync(
        BenchCluster cluster,
        string program,
        string[] arguments,
        Dictionary<string, string> environment
    )
    {
        var process = cluster.Own(TestChildProcess.Start(cluster.GetFile(""), program, arguments, environment));
        var token = cluster.Token is null ? "" : $";Token={cluster.Token}";
        var connection = $"Endpoints={string.Join(',', cluster.Endpoints)}{token}";
        var settings = new
        {
            connection,
            ca = cluster.CaPath,
            date = Fixtures.Date,
            pool = cluster.Inputs.Pool,
        };
        await process.WriteInputLineAsync(JsonSerializer.Serialize(settings));
        return new ScriptDriver(process);
    }
}
