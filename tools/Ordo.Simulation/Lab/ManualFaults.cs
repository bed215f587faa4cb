using System.Globalization;
using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// The faults that can be injected by hand, and what ends them, in the words that stand in the address of a moment:
/// <c>kill-2</c>, <c>cut-1-3</c>, <c>storm</c>.
/// </summary>
internal static class ManualFaults
{
    private static readonly Dictionary<string, Action<World>> OfAll = new()
    {
        ["storm"] = world =>
            world.Network.Profile = world.Profile.Network with
            {
                MaxDelay = 5 * world.Profile.Network.MaxDelay,
                SlowChance = 0.05,
                LossChance = 0.15,
                TwiceChance = 0.1,
                KeepsOrder = false,
            },
        ["calm"] = world => world.Network.Profile = world.Profile.Network,
        ["heal"] = world => world.Network.Heal(),
    };

    private static readonly Dictionary<string, Action<World, Host>> OfOne = new()
    {
        ["kill"] = (_, host) => host.Kill(),
        ["power"] = LosePower,
        ["start"] = (_, host) => host.Start(),
        ["silence"] = (world, host) => world.Network.From(host.Id).ToList().ForEach(link => link.Cut(holds: false)),
        ["freeze"] = (_, host) => host.Process?.Pause(),
        ["thaw"] = (_, host) => host.Process?.Resume(),
        ["slow"] = (_, host) => host.DiskSlowness = 50,
        ["hang"] = (_, host) => host.DiskHangs = true,
        ["full"] = (_, host) => host.Disk.CapacityBytes = host.Disk.CapacityBytes - host.Disk.FreeBytes,
        ["lie"] = (_, host) =>
            host.KeptByLyingDisk ??= host.Serving is { } process
                ? (host.Disk.Copy(), CrashFaults.NewestIn(process))
                : null,
        ["clock"] = SetWrong,
        ["mend"] = Mend,
    };

    private static readonly Dictionary<string, Action<Network, MemberId, MemberId>> OfTwo = new()
    {
        ["cut"] = (network, one, other) =>
        {
            network[one, other].Cut(holds: false);
            network[other, one].Cut(holds: false);
        },
        ["mute"] = (network, from, to) => network[from, to].Cut(holds: false),
        ["join"] = (network, one, other) =>
        {
            network[one, other].Heal();
            network[other, one].Heal();
        },
    };

    /// <summary>What a word stands for in a world.</summary>
    /// <exception cref="FormatException">There is no such thing, or no such member.</exception>
    public static Action Read(World world, string what)
    {
        var words = what.Split('-');
        if (words.Length == 1 && OfAll.TryGetValue(words[0], out var all))
        {
            return () => all(world);
        }

        if (words.Length == 2 && OfOne.TryGetValue(words[0], out var one) && HostOf(world, words[1]) is { } host)
        {
            return () => one(world, host);
        }

        if (
            words.Length == 3
            && OfTwo.TryGetValue(words[0], out var two)
            && HostOf(world, words[1]) is { } from
            && HostOf(world, words[2]) is { } to
            && from != to
        )
        {
            return () => two(world.Network, from.Id, to.Id);
        }

        throw new FormatException(
            $"'{what}' cannot be done to {world.Hosts.Count} members. There are: {string.Join(", ", OfOne.Keys.Select(verb => $"{verb}-1"))}, "
                + $"{string.Join(", ", OfTwo.Keys.Select(verb => $"{verb}-1-2"))}, {string.Join(", ", OfAll.Keys)}."
        );
    }

    private static Host? HostOf(World world, string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var place)
        && place >= 1
        && place <= world.Hosts.Count
            ? world.Hosts[place - 1]
            : null;

    /// <summary>
    /// An hour ahead, and a tenth too fast. The promises hold while a minority of clocks is wrong: one more mends the
    /// first.
    /// </summary>
    private static void SetWrong(World world, Host host)
    {
        if (
            world.Hosts.Where(other => other != host && other.Clock.WallOffsetMs != 0).ToList() is { Count: > 0 } wrong
            && wrong.Count >= (world.Hosts.Count - 1) / 2
        )
        {
            SetRight(world, wrong[0]);
        }

        host.Clock.WallOffsetMs = 3_600_000;
        host.Clock.Drift(world.Events.Now, 100_000);
    }

    /// <summary>
    /// A disk that lied is an older copy of what it should be. The promises hold with one of those, and where all
    /// others remember what came since: any other time it was in luck.
    /// </summary>
    private static void LosePower(World world, Host host)
    {
        var kept = host.KeptByLyingDisk;
        host.KeptByLyingDisk = null;
        host.LosePower();
        if (kept is { } copy && CrashFaults.IsKnownAsOld(world, host, copy.Newest))
        {
            host.Mount(copy.Disk);
        }
    }

    private static void SetRight(World world, Host host)
    {
        host.Clock.WallOffsetMs = 0;
        host.Clock.Drift(world.Events.Now, 0);
    }

    private static void Mend(World world, Host host)
    {
        SetRight(world, host);
        if (host.HasForeignDirectory)
        {
            host.BringDirectoryBack();
        }

        host.KeptByLyingDisk = null;
        host.DiskSlowness = 1;
        host.DiskHangs = false;
        host.Disk.CapacityBytes = long.MaxValue;
    }
}
