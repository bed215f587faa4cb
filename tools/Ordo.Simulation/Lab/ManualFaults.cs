using System.Globalization;
using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>
/// The faults and repairs that a user can inject. They are written as in the lab's URL, for example <c>kill-2</c>,
/// <c>cut-1-3</c> or <c>storm</c>.
/// </summary>
internal static class ManualFaults
{
    private static readonly Dictionary<string, Action<SimulationWorld>> ClusterFaultsByName = new()
    {
        ["storm"] = world =>
            world.Network.CurrentProfile = world.Profile.NetworkProfile with
            {
                MaxDelay = 5 * world.Profile.NetworkProfile.MaxDelay,
                LatencySpikeChance = 0.05,
                LossChance = 0.15,
                DuplicateChance = 0.1,
                PreservesOrder = false,
            },
        ["calm"] = world => world.Network.CurrentProfile = world.Profile.NetworkProfile,
        ["heal"] = world => world.Network.HealAllLinks(),
    };

    private static readonly Dictionary<string, Action<SimulationWorld, SimulatedHost>> HostFaultsByName = new()
    {
        ["kill"] = (_, host) => host.KillProcess(),
        ["power"] = LosePower,
        ["start"] = (_, host) => host.StartProcess(),
        ["silence"] = (world, host) =>
            world.Network.GetLinksFrom(host.MemberId).ToList().ForEach(link => link.Cut(buffersMessages: false)),
        ["freeze"] = (_, host) => host.Process?.Pause(),
        ["thaw"] = (_, host) => host.Process?.Resume(),
        ["slow"] = (_, host) => host.DiskLatencyFactor = 50,
        ["hang"] = (_, host) => host.IsDiskHung = true,
        ["full"] = (_, host) => host.Disk.CapacityBytes = host.Disk.CapacityBytes - host.Disk.FreeBytes,
        ["lie"] = (_, host) =>
            host.DiskCopyFromLastRealFlush ??= host.ProcessWithStartedMember is { } process
                ? (host.Disk.Copy(), CrashFaults.GetDiskCopyRecordUpperBound(process))
                : null,
        ["clock"] = SkewClock,
        ["repair"] = RepairHost,
    };

    private static readonly Dictionary<string, Action<SimulatedNetwork, MemberId, MemberId>> LinkFaultsByName = new()
    {
        ["cut"] = (network, first, second) =>
        {
            network[first, second].Cut(buffersMessages: false);
            network[second, first].Cut(buffersMessages: false);
        },
        ["mute"] = (network, from, to) => network[from, to].Cut(buffersMessages: false),
        ["join"] = (network, first, second) =>
        {
            network[first, second].Heal();
            network[second, first].Heal();
        },
    };

    /// <summary>Parses a fault, and returns the action that injects it.</summary>
    /// <exception cref="FormatException">The fault or the member does not exist.</exception>
    public static Action ParseFaultSpec(SimulationWorld world, string spec)
    {
        var parts = spec.Split('-');
        if (parts.Length == 1 && ClusterFaultsByName.TryGetValue(parts[0], out var clusterFault))
        {
            return () => clusterFault(world);
        }

        if (
            parts.Length == 2
            && HostFaultsByName.TryGetValue(parts[0], out var hostFault)
            && FindHost(world, parts[1]) is { } host
        )
        {
            return () => hostFault(world, host);
        }

        if (
            parts.Length == 3
            && LinkFaultsByName.TryGetValue(parts[0], out var linkFault)
            && FindHost(world, parts[1]) is { } from
            && FindHost(world, parts[2]) is { } to
            && from != to
        )
        {
            return () => linkFault(world.Network, from.MemberId, to.MemberId);
        }

        throw new FormatException(
            $"Invalid fault '{spec}' for {world.Hosts.Count} members. Examples: {string.Join(", ", HostFaultsByName.Keys.Select(name => $"{name}-1"))}, "
                + $"{string.Join(", ", LinkFaultsByName.Keys.Select(name => $"{name}-1-2"))}, {string.Join(", ", ClusterFaultsByName.Keys)}."
        );
    }

    private static SimulatedHost? FindHost(SimulationWorld world, string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var memberNumber)
        && memberNumber >= 1
        && memberNumber <= world.Hosts.Count
            ? world.Hosts[memberNumber - 1]
            : null;

    /// <summary>
    /// Sets a host's clock one hour ahead and makes it run 10% fast. Ordo tolerates wrong clocks on only a minority of
    /// hosts. To stay within that limit, this method may first correct another host's clock.
    /// </summary>
    private static void SkewClock(SimulationWorld world, SimulatedHost host)
    {
        if (
            world.Hosts.Where(other => other != host && other.Clock.WallClockOffsetMs != 0).ToList()
                is { Count: > 0 } skewed
            && skewed.Count >= (world.Hosts.Count - 1) / 2
        )
        {
            ResetClock(world, skewed[0]);
        }

        host.Clock.WallClockOffsetMs = 3_600_000;
        host.Clock.SetDrift(world.EventQueue.Now, 100_000);
    }

    /// <summary>
    /// Cuts a host's power. If the disk has been ignoring flushes, it loses everything since its last real flush. The
    /// simulator injects this data loss only if the peers can detect it. Ordo's guarantees do not cover an undetectable
    /// loss.
    /// </summary>
    private static void LosePower(SimulationWorld world, SimulatedHost host)
    {
        var durableState = host.DiskCopyFromLastRealFlush;
        host.DiskCopyFromLastRealFlush = null;
        host.LosePower();
        if (durableState is { } copy && CrashFaults.IsRollbackDetectable(world, host, copy.Newest))
        {
            host.KillProcessAndSwapDirectory(copy.Disk);
        }
    }

    private static void ResetClock(SimulationWorld world, SimulatedHost host)
    {
        host.Clock.WallClockOffsetMs = 0;
        host.Clock.SetDrift(world.EventQueue.Now, 0);
    }

    private static void RepairHost(SimulationWorld world, SimulatedHost host)
    {
        ResetClock(world, host);
        if (host.HasSwappedDataDirectory)
        {
            host.KillProcessAndRestoreDirectory();
        }

        host.DiskCopyFromLastRealFlush = null;
        host.DiskLatencyFactor = 1;
        host.IsDiskHung = false;
        host.Disk.CapacityBytes = long.MaxValue;
    }
}
