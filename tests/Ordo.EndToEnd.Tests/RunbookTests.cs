using Ordo.EndToEnd.Tests.MultiHost;

namespace Ordo.EndToEnd.Tests;

/// <summary>Runs the runbooks in docs/guides/runbooks in sequence on three simulated hosts.</summary>
[Part(TestPart.Deployment)]
public sealed class RunbookTests
{
    private const string ReleaseArchiveName = "ordo-0.1.0-linux-x64";

    [Fact]
    public async Task Every_runbook_succeeds()
    {
        await using var testbed = await MultiHostTestbed.StartAsync(3);
        await CreateReleaseArchiveAsync(testbed.GetHomeDirectory(1));
        List<string>[] shellPreambles =
        [
            [],
            [],
            [],
        ];
        await new Runbook("three-machines").ExecuteAsync(testbed, shellPreambles);
        await AssertSystemdUnitValidAsync(testbed, 1);
        await AssertRestartsAfterKillAsync(testbed, 2);
        await AssertFailsWithInvalidConfigAsync(testbed, 3);

        string[] remainingRunbooks =
        [
            "replace-a-machine",
            "disk-full",
            "back-up-and-restore",
            "upgrade",
            "certificate-expired",
            "everything-lost",
        ];
        foreach (var runbook in remainingRunbooks)
        {
            await new Runbook(runbook).ExecuteAsync(testbed, shellPreambles);
        }

        var pages = Directory
            .GetFiles(Path.Combine(Repository.Root, "docs", "guides", "runbooks"))
            .Select(Path.GetFileNameWithoutExtension);
        Assert.Equal(
            remainingRunbooks.Append("three-machines").Order(StringComparer.Ordinal),
            pages.Order(StringComparer.Ordinal)
        );
    }

    /// <summary>
    /// Asserts that systemd reports no problems with the unit and rates its security exposure at 2 of 10 or less.
    /// </summary>
    private static async Task AssertSystemdUnitValidAsync(MultiHostTestbed testbed, int host)
    {
        var verified = await testbed.RunShellOnHostAsync(host, "systemd-analyze verify ordo.service");
        Assert.Equal([], verified.AssertSuccess().Concat(verified.ErrorLines));
        (
            await testbed.RunShellOnHostAsync(host, "systemd-analyze security --threshold=20 ordo.service")
        ).AssertSuccess();
    }

    private static async Task AssertRestartsAfterKillAsync(MultiHostTestbed testbed, int host)
    {
        (await testbed.RunShellOnHostAsync(host, "systemctl kill --signal=KILL ordo")).AssertSuccess();
        await Eventually.TrueAsync("the member runs again", async () =>
            (
                await testbed.RunShellOnHostAsync(host, "systemctl show --property=NRestarts,ActiveState ordo")
            ).OutputLines
                is ["NRestarts=1", "ActiveState=active"]
                    or ["ActiveState=active", "NRestarts=1"]
        );
    }

    private static async Task AssertFailsWithInvalidConfigAsync(MultiHostTestbed testbed, int host)
    {
        Assert.Equal(
            ["Result=success"],
            (
                await testbed.RunShellOnHostAsync(host, "systemctl stop ordo; systemctl show --property=Result ordo")
            ).AssertSuccess()
        );
        var started = await testbed.RunShellOnHostAsync(
            host,
            "cp /etc/ordo/ordo.env right; echo ORDO_MEMBER=9 > /etc/ordo/ordo.env; systemctl start ordo"
        );
        Assert.NotEqual(0, started.ExitCode);
        Assert.Equal(["failed"], (await testbed.RunShellOnHostAsync(host, "systemctl is-failed ordo")).AssertSuccess());
        Assert.Contains((await testbed.RunShellOnHostAsync(host, "journalctl --unit=ordo")).AssertSuccess(), line =>
            line.Contains("member is '9' (environment)", StringComparison.Ordinal)
        );
        (await testbed.RunShellOnHostAsync(host, "mv right /etc/ordo/ordo.env; systemctl start ordo")).AssertSuccess();
    }

    /// <summary>
    /// Creates an archive like that of <c>eng/release</c>, but with a script that launches the test build of
    /// <c>ordo</c>.
    /// </summary>
    private static async Task CreateReleaseArchiveAsync(string folder)
    {
        var releaseFolder = Directory.CreateDirectory(Path.Combine(folder, ReleaseArchiveName)).FullName;
        (
            await TestChildProcess.RunAsync(Repository.Root, "/bin/cp", ["-r", "deploy/.", releaseFolder])
        ).AssertSuccess();
        File.WriteAllText(Path.Combine(releaseFolder, "ordo"), MultiHostTestbed.OrdoLauncherScriptText);
        (
            await TestChildProcess.RunAsync(
                folder,
                "/bin/sh",
                [
                    "-c",
                    $"chmod +x {ReleaseArchiveName}/ordo && tar -czf {ReleaseArchiveName}.tar.gz {ReleaseArchiveName} && rm -r {ReleaseArchiveName}",
                ]
            )
        ).AssertSuccess();
    }
}
