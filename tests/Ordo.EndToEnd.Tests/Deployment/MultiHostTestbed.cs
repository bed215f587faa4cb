using System.Runtime.InteropServices;

namespace Ordo.EndToEnd.Tests.Deployment;

/// <summary>
/// Simulates several hosts with Linux namespaces. The hosts share this machine's programs, but each has its own
/// systemd, files, processes and network namespace. Host 1 is <c>ordo1</c> at 10.0.0.1.
/// </summary>
internal sealed class MultiHostTestbed : IAsyncDisposable
{
    private const string SystemdPath = "/usr/lib/systemd/systemd";

    /// <summary>The files in <c>/etc</c> that a host needs in order to add a user.</summary>
    private static readonly string[] EtcUserAccountFileNames =
    [
        "passwd",
        "group",
        "shadow",
        "gshadow",
        "login.defs",
        "nsswitch.conf",
    ];

    private readonly TemporaryFolder _hostFileSystemsFolder = new();
    private readonly string _cgroupPath;
    private readonly TestChildProcess _supervisorProcess;

    private MultiHostTestbed(string cgroupRoot, int count)
    {
        _cgroupPath = Directory
            .CreateDirectory(Path.Combine(cgroupRoot, $"ordo-test-{Environment.ProcessId}"))
            .FullName;
        foreach (var host in Enumerable.Range(1, count))
        {
            var etc = Directory.CreateDirectory(Path.Combine(_hostFileSystemsFolder[$"{host}"], "etc")).FullName;
            Directory.CreateDirectory(Path.Combine(etc, "systemd", "system"));
            Directory.CreateDirectory(GetHomeDirectory(host));
            File.WriteAllText(Path.Combine(etc, "machine-id"), "");

            // As on Debian, a host's own name resolves to a loopback address.
            var names = Enumerable
                .Range(1, count)
                .Select(other => other == host ? $"127.0.1.1 ordo{host}" : $"10.0.0.{other} ordo{other}");
            File.WriteAllLines(Path.Combine(etc, "hosts"), ["127.0.0.1 localhost", .. names]);
            foreach (var file in EtcUserAccountFileNames.Where(file => File.Exists($"/etc/{file}")))
            {
                File.Copy($"/etc/{file}", Path.Combine(etc, file));
            }
        }

        string[] unshareOptions = ["--fork", "--kill-child", "--pid", "--net", "--mount"];
        var script = Path.Combine(Repository.Root, "tests", "Ordo.EndToEnd.Tests", "Deployment", "hosts.sh");
        var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        _supervisorProcess = TestChildProcess.Start(
            "/",
            "/usr/bin/unshare",
            [
                .. unshareOptions,
                "/bin/bash",
                script,
                _hostFileSystemsFolder.Path,
                _cgroupPath,
                $"{count}",
                Path.GetDirectoryName(Repository.OrdoExecutablePath)!,
                runtime,
            ]
        );
    }

    /// <summary>A script that starts the built <c>ordo</c> and can be installed anywhere on a host.</summary>
    /// <remarks>Like a released program, it puts itself into the bundles that it writes.</remarks>
    public const string OrdoLauncherScriptText = """
        #!/bin/sh
        [ "$1 $2" = 'cluster configure' ] && set -- "$@" --program "$0"
        DOTNET_ROOT=/opt/dotnet exec /opt/ordo/ordo "$@"
        """;

    /// <summary>Starts the hosts. The test needs root, systemd, cgroup v2 and namespaces.</summary>
    public static async Task<MultiHostTestbed> StartAsync(int count)
    {
        var cgroupRoot = File.ReadLines("/proc/mounts")
            .Select(line => line.Split(' '))
            .FirstOrDefault(mount => mount[2] == "cgroup2")
            ?[1];
        Prerequisite.Require(
            Environment.IsPrivilegedProcess && File.Exists(SystemdPath) && cgroupRoot is not null,
            "root, systemd and cgroup v2"
        );
        var probe = await TestChildProcess.RunAsync(
            "/",
            "/usr/bin/unshare",
            ["--pid", "--fork", "--net", "--mount", "--uts", "--ipc", "--cgroup", "true"]
        );
        Prerequisite.Require(probe.ExitCode == 0, "permission to create namespaces");
        var testbed = new MultiHostTestbed(cgroupRoot!, count);
        foreach (var host in Enumerable.Range(1, count))
        {
            await Eventually.TrueAsync($"machine {host} has started", async () =>
                testbed._supervisorProcess.ExitCodeTask.IsCompleted
                || (
                    testbed.FindInitProcessId(host) is not null
                    && (await testbed.RunShellOnHostAsync(host, "systemctl is-system-running")).OutputLines
                        is ["running" or "degraded"]
                )
            );
            Assert.False(
                testbed._supervisorProcess.ExitCodeTask.IsCompleted,
                string.Join('\n', testbed._supervisorProcess.ErrorLines)
            );
        }

        return testbed;
    }

    /// <summary>Returns root's home directory on a host, which is where commands start.</summary>
    public string GetHomeDirectory(int host) => GetPath(host, "/root");

    /// <summary>Returns where this machine stores a file of a host.</summary>
    public string GetPath(int host, string path) => _hostFileSystemsFolder[$"{host}{path}"];

    /// <summary>Runs a shell script as root on a host. The script stops at the first failing command.</summary>
    public Task<ProcessResult> RunShellOnHostAsync(int host, string script)
    {
        string[] cleanEnvironment = ["/usr/bin/env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root"];
        return TestChildProcess.RunAsync(
            "/",
            "/usr/bin/nsenter",
            ["--target", $"{FindInitProcessId(host)}", "--all", .. cleanEnvironment, "/bin/sh", "-ec", $"cd\n{script}"]
        );
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _supervisorProcess.DisposeAsync();
        await Eventually.TrueAsync("all processes of the hosts have exited", () =>
            File.ReadAllText(Path.Combine(_cgroupPath, "cgroup.events"))
                .Contains("populated 0", StringComparison.Ordinal)
        );
        foreach (
            var cgroup in Directory
                .GetDirectories(_cgroupPath, "*", SearchOption.AllDirectories)
                .OrderByDescending(path => path.Length)
                .Append(_cgroupPath)
        )
        {
            Directory.Delete(cgroup);
        }

        _hostFileSystemsFolder.Dispose();
    }

    /// <summary>Returns the ID of a host's init process, or null if it has not started yet.</summary>
    private int? FindInitProcessId(int host) =>
        UnixProcess
            .GetDescendantProcessIds(_supervisorProcess.ProcessId)
            .Cast<int?>()
            .FirstOrDefault(process =>
                UnixProcess.GetCommandLine(process!.Value).StartsWith($"host-{host} ", StringComparison.Ordinal)
            );
}
