namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>Publishes programs for Windows, and runs them in a private Wine prefix.</summary>
public sealed class WineFixture : IAsyncDisposable
{
    private static readonly string Output = Repository.GetFullPath("artifacts/windows");

    private readonly TemporaryFolder _prefix = new();
    private Task? _preparation;
    private TestChildProcess? _server;

    public Task PrepareAsync()
    {
        Prerequisite.RequirePrograms("wine", "wineserver");
        return _preparation ??= PrepareOnceAsync();
    }

    /// <summary>Starts a shell script, which has a function for each program.</summary>
    public TestChildProcess Start(string folder, string script) =>
        TestChildProcess.StartShellCommand(
            folder,
            $$"""
            set -e
            export WINEPREFIX='{{_prefix.Path}}' WINEDEBUG=-all LC_ALL=C.UTF-8
            # With this protection, .NET crashes under Wine.
            export DOTNET_EnableWriteXorExecute=0
            ORDO='{{Output}}/Ordo.Cli/ordo.exe'
            ordo() { wine "$ORDO" "$@"; }
            worker() { wine '{{Output}}/Worker/Worker.exe' "$@"; }
            core_tests() { wine '{{Output}}/Ordo.Core.Tests/Ordo.Core.Tests.exe' "$@"; }
            {{script}}
            """
        );

    public async Task<ProcessResult> RunAsync(string folder, string script)
    {
        await using var shell = Start(folder, script);
        shell.CloseInput();
        var result = await shell.WaitForResultAsync();

        // Under Wine, such a crash can have the exit code 0.
        Assert.DoesNotContain(result.ErrorLines, line =>
            line.Contains("Unhandled exception", StringComparison.Ordinal)
        );
        return result;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await RunAsync(_prefix.Path, "wineserver --kill; wineserver --wait");
            await _server.DisposeAsync();
        }

        _prefix.Dispose();
    }

    private async Task PrepareOnceAsync()
    {
        // Wine 8 cannot load the single file of a release, so these builds are folders.
        await PublishAsync("src/Ordo.Cli");
        await PublishAsync("samples/Worker");
        await PublishAsync("tests/Ordo.Core.Tests");

        // Wine's services keep running until this program ends. Otherwise, they would hold the pipes of each command.
        _server = Start(_prefix.Path, "exec wine cmd /k echo started");
        await _server.WaitForOutputLineAsync(line => line.Contains("started", StringComparison.Ordinal));
    }

    private static Task PublishAsync(string project) =>
        TestChildProcess.RunCheckedAsync(
            "dotnet",
            [
                "publish",
                Repository.GetFullPath(project),
                "--runtime=win-x64",
                "--self-contained",
                "-nodeReuse:false",
                $"--artifacts-path={Output}/build",
                $"--output={Output}/{Path.GetFileName(project)}",
            ]
        );
}
