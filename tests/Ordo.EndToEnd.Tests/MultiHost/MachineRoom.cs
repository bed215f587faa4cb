using System.Runtime.InteropServices;

namespace Ordo.EndToEnd.Tests.MultiHost;

/// <summary>
/// Machines on this one: each has the programs of this one's distribution, and a systemd, files, processes and an
/// address of its own, 10.0.0.1 for the first.
/// </summary>
internal sealed class MachineRoom : IAsyncDisposable
{
    private const string Systemd = "/usr/lib/systemd/systemd";

    /// <summary>What a machine needs of <c>/etc</c> for a user to be added.</summary>
    private static readonly string[] Accounts = ["passwd", "group", "shadow", "gshadow", "login.defs", "nsswitch.conf"];

    private readonly TemporaryFolder _roots = new();
    private readonly string _groups;
    private readonly RunningProgram _room;

    private MachineRoom(string groups, int count)
    {
        _groups = Directory.CreateDirectory(Path.Combine(groups, $"ordo-test-{Environment.ProcessId}")).FullName;
        foreach (var machine in Enumerable.Range(1, count))
        {
            var etc = Directory.CreateDirectory(Path.Combine(_roots[$"{machine}"], "etc")).FullName;
            Directory.CreateDirectory(Path.Combine(etc, "systemd", "system"));
            Directory.CreateDirectory(HomeOf(machine));
            File.WriteAllText(Path.Combine(etc, "machine-id"), "");
            foreach (var file in Accounts.Where(file => File.Exists($"/etc/{file}")))
            {
                File.Copy($"/etc/{file}", Path.Combine(etc, file));
            }
        }

        string[] alone = ["--fork", "--kill-child", "--pid", "--net", "--mount"];
        var script = Path.Combine(Repository.Root, "tests", "Ordo.EndToEnd.Tests", "MultiHost", "machines.sh");
        var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        _room = RunningProgram.Start(
            "/",
            "/usr/bin/unshare",
            [
                .. alone,
                "/bin/bash",
                script,
                _roots.Path,
                _groups,
                $"{count}",
                Path.GetDirectoryName(Repository.Ordo)!,
                runtime,
            ]
        );
    }

    /// <summary>
    /// What is typed to start <c>ordo</c> as it was built, in a file that can be installed anywhere on a machine.
    /// </summary>
    public static string Program { get; } =
        $"#!/bin/sh\nDOTNET_ROOT=/opt/dotnet exec /opt/ordo/{Path.GetFileName(Repository.Ordo)} \"$@\"\n";

    /// <summary>Starts some; skips the test where that cannot be.</summary>
    public static async Task<MachineRoom> StartAsync(int count)
    {
        var groups = File.ReadLines("/proc/mounts")
            .Select(line => line.Split(' '))
            .FirstOrDefault(mount => mount[2] == "cgroup2")
            ?[1];
        Prerequisite.Require(
            Environment.IsPrivilegedProcess && File.Exists(Systemd) && groups is not null,
            "root, systemd and cgroup v2"
        );
        var probe = await RunningProgram.RunAsync(
            "/",
            "/usr/bin/unshare",
            ["--pid", "--fork", "--net", "--mount", "--uts", "--ipc", "--cgroup", "true"]
        );
        Prerequisite.Require(probe.ExitCode == 0, "permission to create namespaces");
        var room = new MachineRoom(groups!, count);
        foreach (var machine in Enumerable.Range(1, count))
        {
            await Until.TrueAsync($"machine {machine} has started", async () =>
                room._room.Exited.IsCompleted
                || (
                    room.Find(machine) is not null
                    && (await room.TypeAsync(machine, "systemctl is-system-running")).Output
                        is ["running" or "degraded"]
                )
            );
            Assert.False(room._room.Exited.IsCompleted, string.Join('\n', room._room.Errors));
        }

        return room;
    }

    /// <summary>The folder of root on a machine, where what is typed begins.</summary>
    public string HomeOf(int machine) => Path.Combine(_roots[$"{machine}"], "root");

    /// <summary>Types lines in a shell of root, which ends at the first that fails.</summary>
    public Task<Finished> TypeAsync(int machine, string lines)
    {
        string[] clean = ["/usr/bin/env", "-i", "PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root"];
        return RunningProgram.RunAsync(
            "/",
            "/usr/bin/nsenter",
            ["--target", $"{Find(machine)}", "--all", .. clean, "/bin/sh", "-ec", $"cd\n{lines}"]
        );
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _room.DisposeAsync();
        await Until.TrueAsync("all processes of the machines are gone", () =>
            File.ReadAllText(Path.Combine(_groups, "cgroup.events")).Contains("populated 0", StringComparison.Ordinal)
        );
        foreach (
            var group in Directory
                .GetDirectories(_groups, "*", SearchOption.AllDirectories)
                .OrderByDescending(path => path.Length)
                .Append(_groups)
        )
        {
            Directory.Delete(group);
        }

        _roots.Dispose();
    }

    /// <summary>Its first process; null before it is there.</summary>
    private int? Find(int machine) =>
        Signals
            .DescendantsOf(_room.Id)
            .Cast<int?>()
            .FirstOrDefault(process =>
                Signals.CommandOf(process!.Value).StartsWith($"machine-{machine} ", StringComparison.Ordinal)
            );
}
