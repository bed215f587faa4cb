using System.Text.RegularExpressions;

namespace Ordo.EndToEnd.Tests.Clients;

/// <summary>Builds the wheel and the npm archive on first use, and installs each into an empty environment.</summary>
/// <remarks>The Python environment gets its dependencies from the system, so that the tests need no network.</remarks>
public sealed class ClientPackages : IDisposable
{
    private static readonly string NodeModules = Repository.GetFullPath("clients/typescript/node_modules");
    private static readonly string[] PagesWithExamples = ["clients/python/README.md", "clients/typescript/README.md"];

    private readonly TemporaryFolder _folder = new();
    private readonly Lock _lock = new();
    private Task? _installation;

    /// <summary>Makes Node.js run a program under OpenTelemetry, and end it if a request is not traced.</summary>
    public static string[] NodeTracingArguments =>
        ["--require", Repository.GetFullPath("clients/typescript/tests/tracing.cjs")];

    public string PythonPath => _folder["venv/bin/python"];

    /// <summary>A command for each Python and TypeScript code block of the documentation.</summary>
    public IEnumerable<(string Program, string File)> Examples =>
        Directory
            .GetFiles(_folder.Path, "example*.py")
            .Select(file => (PythonPath, file))
            .Concat(Directory.GetFiles(_folder["dist"], "example*.js").Select(file => ("node", file)));

    public static string GetPythonProgram(string name) => Repository.GetFullPath($"clients/python/tests/{name}.py");

    public string GetNodeProgram(string name) => _folder[$"dist/{name}.js"];

    public Task InstallAsync()
    {
        Python.RequirePackages("h11", "httpx", "build", "setuptools", "wheel", "ensurepip");
        Prerequisite.Require(Directory.Exists(NodeModules), "the npm packages of clients/typescript");
        lock (_lock)
        {
            return _installation ??= InstallOnceAsync();
        }
    }

    public void Dispose() => _folder.Dispose();

    private async Task InstallOnceAsync()
    {
        await RunAsync(Repository.GetFullPath("eng/pack-clients"), ".", "1.2.3-rc.1");
        await RunAsync(Python.InterpreterPath, "-m", "venv", "--system-site-packages", "venv");
        await RunAsync(PythonPath, "-m", "pip", "install", "--no-index", "ordo_client-1.2.3rc1-py3-none-any.whl");

        foreach (var file in Directory.GetFiles(Repository.GetFullPath("clients/typescript/tests")))
        {
            File.Copy(file, _folder[Path.GetFileName(file)]);
        }

        await RunAsync("npm", "install", "--offline", "--no-audit", "ordo-client-1.2.3-rc.1.tgz");
        SaveExamples("python", "py");
        SaveExamples("typescript", "ts");
        await RunAsync($"{NodeModules}/.bin/tsc", "--typeRoots", $"{NodeModules}/@types");
    }

    private void SaveExamples(string language, string extension)
    {
        var text = string.Concat(PagesWithExamples.Select(Repository.GetFullPath).Select(File.ReadAllText));
        var blocks = Regex.Matches(
            text,
            $"```{language}\n(?<code>.*?)```",
            RegexOptions.Singleline,
            Eventually.DefaultTimeout
        );
        Assert.NotEmpty(blocks);
        foreach (var (index, block) in blocks.Index())
        {
            File.WriteAllText(_folder[$"example{index}.{extension}"], block.Groups["code"].Value);
        }
    }

    private async Task RunAsync(string program, params IReadOnlyList<string> arguments) =>
        (await TestChildProcess.RunAsync(_folder.Path, program, arguments)).AssertSuccess();
}
