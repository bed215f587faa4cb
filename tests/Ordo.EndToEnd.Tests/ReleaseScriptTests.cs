using System.IO.Compression;

namespace Ordo.EndToEnd.Tests;

/// <summary>Runs <c>eng/release</c> and tests the artifacts that it builds.</summary>
[Tier(TestTier.All)]
public sealed class ReleaseScriptTests : IDisposable
{
    private const string TestReleaseVersion = "0.0.1-test.1";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Release_contains_working_programs_packages_the_lab_and_checksums()
    {
        // Disable node reuse. MSBuild worker processes that outlive the script would keep its output pipe open, and the
        // test would keep waiting for the output to end.
        await RunWithoutTimeoutAsync(
            Repository.GetFullPath("eng/release"),
            [TestReleaseVersion, "--out", "."],
            new() { ["MSBUILDDISABLENODEREUSE"] = "1" }
        );

        await RunProgramAsync("sha256sum", "--check", "--strict", "SHA256SUMS");
        Assert.Contains($"Ordo.Client.{TestReleaseVersion}.nupkg", _folder.FileAndFolderNames);
        Assert.Contains($"Ordo.Server.{TestReleaseVersion}.nupkg", _folder.FileAndFolderNames);
        Assert.Contains($"Ordo.DistributedLock.{TestReleaseVersion}.nupkg", _folder.FileAndFolderNames);
        await using var lab = await ZipFile.OpenReadAsync(_folder["lab.zip"], TestContext.Current.CancellationToken);
        Assert.NotNull(lab.GetEntry("index.html"));
        Assert.NotNull(lab.GetEntry("_framework/dotnet.acknowledge-before-flush.js"));

        await ExtractAndVerifyArchiveAsync("ordo", hasReferenceSystems: false);
        await ExtractAndVerifyArchiveAsync("ordo-full", hasReferenceSystems: true);
        await RunEndToEndTestsAsync(_folder[$"ordo-{TestReleaseVersion}-linux-x64/ordo"]);
    }

    /// <summary>Repeats some tests with the native executable, from which the compiler removes unused code.</summary>
    private async Task RunEndToEndTestsAsync(string executable)
    {
        Type[] classes =
        [
            typeof(BackupTests),
            typeof(DemoCommandTests),
            typeof(EtcdBackendTests),
            typeof(OperatorCommandTests),
            typeof(WebConsole.ConsoleDataTests),
            typeof(WebConsole.ConsoleClusterTests),
            typeof(TlsTests),
            typeof(TopicCommandTests),
            typeof(TreeCommandTests),
        ];
        await RunWithoutTimeoutAsync(
            Environment.ProcessPath!,
            ["--filter-class", .. classes.Select(type => type.FullName!)],
            new() { ["ORDO_EXE"] = executable, ["ORDO_TEST_TIER"] = "integration" }
        );
    }

    private async Task RunWithoutTimeoutAsync(
        string program,
        string[] arguments,
        Dictionary<string, string> environment
    )
    {
        await using var process = TestChildProcess.Start(_folder.Path, program, arguments, environment);
        var exitCode = await process.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(exitCode == 0, string.Join('\n', [.. process.OutputLines, .. process.ErrorLines]));
    }

    private async Task ExtractAndVerifyArchiveAsync(string name, bool hasReferenceSystems)
    {
        var releaseFolder = _folder[$"{name}-{TestReleaseVersion}-linux-x64"];
        await RunProgramAsync("tar", "-xzf", $"{releaseFolder}.tar.gz");
        Assert.True(File.Exists(Path.Combine(releaseFolder, "LICENSE")));
        Assert.True(File.Exists(Path.Combine(releaseFolder, "ordo.service")));
        Assert.Contains(
            "google.protobuf/",
            File.ReadAllText(Path.Combine(releaseFolder, "THIRD-PARTY-NOTICES")),
            StringComparison.Ordinal
        );

        var ordo = Path.Combine(releaseFolder, "ordo");
        Assert.StartsWith(
            TestReleaseVersion,
            Assert.Single(await RunProgramAsync(ordo, "--version")),
            StringComparison.Ordinal
        );
        var help = await RunProgramAsync(ordo, "--help");
        Assert.Equal(hasReferenceSystems, help.Any(line => line.StartsWith("  chord ", StringComparison.Ordinal)));

        var basePort = Clusters.MemberPorts.AllocateBasePort(members: 1);
        await using var up = TestChildProcess.Start(
            releaseFolder,
            ordo,
            ["up", "--members", "1", "--base-port", $"{basePort}"]
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        Assert.Equal(["1"], await RunProgramAsync(ordo, "next", "invoices", "--server", $"127.0.0.1:{basePort + 10}"));
        foreach (var path in new[] { "metrics", "openapi/v1.json", "v1/cluster", "v1/sequences" })
        {
            Assert.NotEmpty(await RunProgramAsync("curl", "--fail", "--silent", $"127.0.0.1:{basePort + 10}/{path}"));
        }

        Assert.Equal(0, await up.TerminateAndWaitAsync());
    }

    private async Task<IReadOnlyList<string>> RunProgramAsync(string program, params IReadOnlyList<string> arguments) =>
        (await TestChildProcess.RunAsync(_folder.Path, program, arguments)).AssertSuccess();
}
