namespace Ordo.EndToEnd.Tests.Deployment;

[Part(TestPart.Deployment)]
[Kind(TestKind.Exclusive)]
public sealed class ContainerImageTests : IDisposable
{
    private static readonly string Script = Repository.GetFullPath("tests/Ordo.EndToEnd.Tests/Deployment/image.sh");

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Image_runs_the_commands_of_the_chart_without_root_on_a_read_only_file_system()
    {
        Prerequisite.Require(Environment.IsPrivilegedProcess, "root");
        Prerequisite.RequirePrograms("buildah", "mmdebstrap", "jq");
        Prerequisite.Require(
            Directory.Exists(Repository.GetFullPath("artifacts/kubernetes/bin"))
                || (Prerequisite.IsOnPath("helm") && Prerequisite.IsOnPath("kubectl")),
            "Helm and kubectl"
        );

        // The build downloads packages, so it has no time limit.
        var executable = await NativeBuild.GetExecutablePathAsync();
        await TestChildProcess.RunCheckedAsync("env", $"--chdir={_folder.Path}", Script, "build", executable);

        // As in a pod, one idle process keeps the network that all containers share.
        await using var network = TestChildProcess.StartShellCommand(
            _folder.Path,
            "exec unshare --net sh -ec 'ip link set lo up; echo up; exec sleep infinity'"
        );
        await network.WaitForOutputLineAsync(line => line == "up");
        var inNetwork = $"nsenter --target {network.ProcessId} --net";
        var container = $"{inNetwork} '{Script}' run";

        Assert.Equal(
            ["1654", "1654"],
            await RunAsync($"jq -r .OCIv1.config.User image.json; {container} StatefulSet id -u")
        );
        await RunAsync($"{container} StatefulSet touch /tmp/file 2>&1 | grep 'Read-only file system'");
        await RunMemberAsync(async () =>
        {
            await RunAsAdminAsync("cluster init");
            Assert.Equal(["1"], await RunAsAdminAsync("next tickets"));
            await RunAsAdminAsync("user create backup --backup > secrets/ordo-backup.token");
            await RunAsync($"{container} CronJob; ls volumes/backups/*.manifest");
        });
        await RunMemberAsync(async () =>
        {
            await WaitForProbeAsync("ready");
            Assert.Equal(["2"], await RunAsAdminAsync("next tickets"));
        });

        async Task RunMemberAsync(Func<Task> useMember)
        {
            await using var member = TestChildProcess.StartShellCommand(_folder.Path, $"exec {container} StatefulSet");
            try
            {
                await WaitForProbeAsync("live");
                await useMember();
                UnixProcess.Terminate(Assert.Single(UnixProcess.GetChildProcessIds(member.ProcessId)));
                Assert.Equal(0, await member.WaitForExitAsync());
            }
            finally
            {
                // Linux clears the parent's death signal when a process changes its user.
                await member.KillWithDescendantsAsync();
            }
        }

        Task WaitForProbeAsync(string probe) =>
            RunAsync(
                $"{inNetwork} curl -fsSk --retry 90 --retry-delay 1 --retry-all-errors "
                    + $"https://127.0.0.1:7410/health/{probe}"
            );

        Task<IReadOnlyList<string>> RunAsAdminAsync(string arguments) =>
            RunAsync($"{container} StatefulSet env ORDO_TOKEN=$(cat admin.token) ordo {arguments}");
    }

    private async Task<IReadOnlyList<string>> RunAsync(string script) =>
        (await TestChildProcess.RunAsync(_folder.Path, "/bin/sh", ["-ec", script])).AssertSuccess();
}
