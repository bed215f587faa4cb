using Ordo.EndToEnd.Tests.MultiHost;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// The recipes of docs/operations, typed one after the other on three machines with a systemd of their own.
/// </summary>
[Tier(TestTier.All)]
public sealed class RecipesTests
{
    private const string Download = "ordo-0.1.0-linux-x64";

    [Fact]
    public async Task Every_recipe_works()
    {
        await using var room = await MachineRoom.StartAsync(3);
        await PackAsync(room.HomeOf(1));
        List<string>[] shells =
        [
            [],
            [],
            [],
        ];
        await new Recipe("three-machines").FollowAsync(room, shells);
        await UnitIsSoundAsync(room, 1);
        await IsStartedAgainAsync(room, 2);
        await EndsWithAWrongConfigurationAsync(room, 3);

        string[] next =
        [
            "replace-a-machine",
            "disk-full",
            "back-up-and-restore",
            "upgrade",
            "certificate-expired",
            "everything-lost",
        ];
        foreach (var recipe in next)
        {
            await new Recipe(recipe).FollowAsync(room, shells);
        }

        var pages = Directory
            .GetFiles(Path.Combine(Repository.Root, "docs", "operations"))
            .Select(Path.GetFileNameWithoutExtension);
        Assert.Equal(next.Append("three-machines").Order(StringComparer.Ordinal), pages.Order(StringComparer.Ordinal));
    }

    /// <summary>
    /// systemd finds nothing to say about the unit, and rates what it leaves to an intruder at 2 of 10 or less.
    /// </summary>
    private static async Task UnitIsSoundAsync(MachineRoom room, int machine)
    {
        var verified = await room.TypeAsync(machine, "systemd-analyze verify ordo.service");
        Assert.Equal([], verified.Succeeded().Concat(verified.Errors));
        (await room.TypeAsync(machine, "systemd-analyze security --threshold=20 ordo.service")).Succeeded();
    }

    private static async Task IsStartedAgainAsync(MachineRoom room, int machine)
    {
        (await room.TypeAsync(machine, "systemctl kill --signal=KILL ordo")).Succeeded();
        await Until.TrueAsync("the member runs again", async () =>
            (await room.TypeAsync(machine, "systemctl show --property=NRestarts,ActiveState ordo")).Output
                is ["NRestarts=1", "ActiveState=active"]
                    or ["ActiveState=active", "NRestarts=1"]
        );
    }

    private static async Task EndsWithAWrongConfigurationAsync(MachineRoom room, int machine)
    {
        Assert.Equal(
            ["Result=success"],
            (await room.TypeAsync(machine, "systemctl stop ordo; systemctl show --property=Result ordo")).Succeeded()
        );
        var started = await room.TypeAsync(
            machine,
            "cp /etc/ordo/ordo.env right; echo ORDO_MEMBER=9 > /etc/ordo/ordo.env; systemctl start ordo"
        );
        Assert.NotEqual(0, started.ExitCode);
        Assert.Equal(["failed"], (await room.TypeAsync(machine, "systemctl is-failed ordo")).Succeeded());
        Assert.Contains((await room.TypeAsync(machine, "journalctl --unit=ordo")).Succeeded(), line =>
            line.Contains("member is '9' (environment)", StringComparison.Ordinal)
        );
        (await room.TypeAsync(machine, "mv right /etc/ordo/ordo.env; systemctl start ordo")).Succeeded();
    }

    /// <summary>
    /// What <c>eng/release</c> packs, but for the program: as it was built with these tests, it takes the runtime of
    /// this machine.
    /// </summary>
    private static async Task PackAsync(string folder)
    {
        var download = Directory.CreateDirectory(Path.Combine(folder, Download)).FullName;
        (await RunningProgram.RunAsync(Repository.Root, "/bin/cp", ["-r", "deploy/.", download])).Succeeded();
        File.WriteAllText(Path.Combine(download, "ordo"), MachineRoom.Program);
        (
            await RunningProgram.RunAsync(
                folder,
                "/bin/sh",
                ["-c", $"chmod +x {Download}/ordo && tar -czf {Download}.tar.gz {Download} && rm -r {Download}"]
            )
        ).Succeeded();
    }
}
