using System.IO.Compression;

namespace Ordo.EndToEnd.Tests;

/// <summary>Runs <c>eng/release</c> and uses what it makes.</summary>
[Tier(TestTier.All)]
public sealed class ReleaseTests : IDisposable
{
    private const string Version = "0.0.1-test.1";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_release_has_working_programs_the_packages_the_lab_and_their_checksums()
    {
        // MSBuild nodes that outlive the script would keep its output open.
        var environment = new Dictionary<string, string> { ["MSBUILDDISABLENODEREUSE"] = "1" };
        await using var release = RunningProgram.Start(
            _folder.Path,
            Repository.PathOf("eng/release"),
            [Version, "--out", "."],
            environment
        );
        var exitCode = await release.Exited.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(exitCode == 0, string.Join('\n', [.. release.Output, .. release.Errors]));

        await RunAsync("sha256sum", "--check", "--strict", "SHA256SUMS");
        Assert.Contains($"Ordo.Client.{Version}.nupkg", _folder.Names);
        Assert.Contains($"Ordo.Server.{Version}.nupkg", _folder.Names);
        await using var lab = await ZipFile.OpenReadAsync(_folder["lab.zip"], TestContext.Current.CancellationToken);
        Assert.NotNull(lab.GetEntry("index.html"));
        Assert.NotNull(lab.GetEntry("_framework/dotnet.acknowledge-before-flush.js"));

        await CheckDownloadAsync("ordo", hasReferenceSystems: false);
        await CheckDownloadAsync("ordo-full", hasReferenceSystems: true);
    }

    private async Task CheckDownloadAsync(string name, bool hasReferenceSystems)
    {
        var download = _folder[$"{name}-{Version}-linux-x64"];
        await RunAsync("tar", "-xzf", $"{download}.tar.gz");
        Assert.True(File.Exists(Path.Combine(download, "LICENSE")));
        Assert.True(File.Exists(Path.Combine(download, "ordo.service")));
        Assert.Contains(
            "google.protobuf/",
            File.ReadAllText(Path.Combine(download, "THIRD-PARTY-NOTICES")),
            StringComparison.Ordinal
        );

        var ordo = Path.Combine(download, "ordo");
        Assert.StartsWith(Version, Assert.Single(await RunAsync(ordo, "--version")), StringComparison.Ordinal);
        var help = await RunAsync(ordo, "--help");
        Assert.Equal(hasReferenceSystems, help.Any(line => line.StartsWith("  chord ", StringComparison.Ordinal)));

        var basePort = Clusters.MemberPorts.Base(members: 1);
        await using var up = RunningProgram.Start(
            download,
            ordo,
            ["up", "--members", "1", "--base-port", $"{basePort}"]
        );
        await up.LineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        Assert.Equal(["1"], await RunAsync(ordo, "next", "invoices", "--server", $"127.0.0.1:{basePort + 10}"));
        Assert.Equal(0, await up.StopAsync());
    }

    private async Task<IReadOnlyList<string>> RunAsync(string program, params IReadOnlyList<string> arguments) =>
        (await RunningProgram.RunAsync(_folder.Path, program, arguments)).Succeeded();
}
