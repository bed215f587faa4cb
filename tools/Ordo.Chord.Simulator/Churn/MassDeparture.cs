using Ordo.Chord.Core;
using Ordo.Chord.Core.Keys;
using Ordo.Chord.Core.Maintenance;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>A short scenario in which all hosts, or all but one, leave at the same instant.</summary>
/// <remarks>
/// <para>
/// A churn run contains at most one such departure, after minutes of other faults. This scenario starts from a finished
/// ring and has no clients, so it tries many more departures in the same time, and on worse networks.
/// </para>
/// <para>
/// No key may be lost silently. Each must end up on the host that stays, on the last node if no host stays, or on a
/// node that reports a failed handover. Such a report is allowed only if messages are lost or late.
/// </para>
/// </remarks>
internal static class MassDeparture
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(20);

    /// <summary>The probabilities with which a message is lost, and with which it is late.</summary>
    private static readonly double[] FaultRates = [0, 0.01, 0.01, 0.05];

    /// <summary>Runs a seed.</summary>
    /// <returns>Whether every handover succeeded.</returns>
    /// <exception cref="Violation">An invariant was violated.</exception>
    public static bool Run(ulong seed, TextWriter? trace = null)
    {
        var profile = ChurnProfile.Draw(seed, ChurnMode.Calm);
        var world = new World(seed, profile.Options with { Space = RingSpace.Sha1 }, trace: trace);
        var keys = PerfectRing.Build(world, profile.Hosts, profile.VirtualNodes).Select(StoreOneKey).ToList();

        var faultRate = FaultRates[world.Random.Below(FaultRates.Length)];
        world.Network.Profile = new NetworkProfile { Loss = faultRate, Slow = faultRate };
        if (world.Random.Chance(0.5))
        {
            JoinHost(world, profile.VirtualNodes);
        }

        var survivor = world.Random.Chance(0.8) ? world.Hosts[^1] : null;
        var leavers = world.Nodes().FindAll(node => node.Host != survivor);
        leavers.ForEach(node => node.Leave());
        if (!world.RunUntil(() => StopHostsThatHaveLeft(world, survivor), Limit, Step))
        {
            throw new Violation("Settles", $"some nodes are still leaving after {Limit.TotalSeconds} s");
        }

        var failed = leavers.FindAll(node => node.Machine.LeaveProblem is not null);
        if (failed.Count > 0 && faultRate == 0)
        {
            var problem = failed[0].Machine.LeaveProblem;
            throw new Violation("HandoverSucceeds", $"{failed[0].Self} could not hand over its keys: {problem}");
        }

        var heirs = survivor?.Nodes ?? leavers.FindAll(node => node.Machine.Range.Confirmed.IsWholeRing);
        var lost = keys.Count(key => heirs.Concat(failed).All(node => node.Machine.Store.Find(key) is null));
        if (lost > 0)
        {
            throw new Violation("NoSilentLoss", $"{lost} keys were lost, and no node reported it");
        }

        return failed.Count == 0;
    }

    /// <summary>Stores a key at the node's own ID, so that the loss of any node's store is noticed.</summary>
    private static EntryName StoreOneKey(SimNode node)
    {
        var name = new EntryName(node.Self.Id, "key");
        node.Do((machine, now) => machine.Take(now, [Entry.After(null, name, "value", 1, 0)]));
        return name;
    }

    /// <summary>Adds a host and returns as soon as its nodes are in the ring, when few other nodes know them.</summary>
    private static void JoinHost(World world, int virtualNodes)
    {
        var address = World.AddressOf(world.Hosts.Count);
        var nodes = Enumerable.Range(0, virtualNodes).Select(_ => world.Add(address)).ToList();
        nodes.ForEach(node => node.Join(NodeRef.At(world.Hosts[0].Address)));
        world.RunUntil(() => nodes.TrueForAll(node => node.IsOnRing), Limit, TimeSpan.FromMilliseconds(1));
    }

    /// <summary>Ends the processes whose nodes have all left.</summary>
    /// <returns>Whether only the survivor is still running.</returns>
    private static bool StopHostsThatHaveLeft(World world, Host? survivor)
    {
        foreach (var host in world.Hosts)
        {
            if (host.IsRunning && host.Nodes.All(node => node.Machine.Standing == Standing.Gone))
            {
                world.Kill(host, refuses: true);
            }
        }

        return world.Hosts.All(host => host == survivor || !host.IsRunning);
    }
}
