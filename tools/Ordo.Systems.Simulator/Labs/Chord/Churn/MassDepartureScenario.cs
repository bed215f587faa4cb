using Ordo.Simulation;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Core.Keys;
using Ordo.Systems.Labs.Chord.Core.Maintenance;
using Ordo.Systems.Simulator.Labs.Chord.World;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>A short scenario in which all hosts, or all but one, leave at the same instant.</summary>
/// <remarks>
/// <para>
/// A <see cref="ChurnRun"/> contains at most one mass departure, after minutes of other faults. This scenario is much
/// faster, because it starts from a converged ring and has no clients. It also uses higher rates of message loss and
/// delay.
/// </para>
/// <para>
/// No key may be lost silently. Every key must end up on the host that stays. If no host stays, every key must end up
/// on the last node to leave. The only exception is a key on a node that reports a failed handover. A handover may fail
/// only if the network loses or delays messages.
/// </para>
/// </remarks>
internal static class MassDepartureScenario
{
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>
    /// The fault rates from which each run picks one. The rate is used as the probability of both message loss and
    /// message delay.
    /// </summary>
    private static readonly double[] NetworkFaultRates = [0, 0.01, 0.01, 0.05];

    /// <summary>Runs the scenario once with the given random seed.</summary>
    /// <returns>Whether every handover succeeded.</returns>
    /// <exception cref="InvariantViolationException">An invariant was violated.</exception>
    public static bool Run(ulong seed, TextWriter? trace = null)
    {
        var profile = ChurnProfile.CreateRandom(seed, ChurnMode.Reliable);
        var world = new ChordSimulationWorld(
            seed,
            profile.ChordOptions with
            {
                IdSpace = IdSpace.FullWidthSha1,
            },
            trace: trace
        );
        var keys = StableRingBuilder
            .Build(world, profile.InitialHostCount, profile.VirtualNodesPerHost)
            .Select(StoreOneKey)
            .ToList();

        var faultRate = NetworkFaultRates[world.Random.Next(NetworkFaultRates.Length)];
        world.Network.Profile = new NetworkProfile { LossChance = faultRate, LatencySpikeChance = faultRate };
        if (world.Random.NextBool(0.5))
        {
            AddHostAndWaitUntilJoined(world, profile.VirtualNodesPerHost);
        }

        var survivor = world.Random.NextBool(0.8) ? world.Hosts[^1] : null;
        var leavingNodes = world.GetLiveNodes().FindAll(node => node.Host != survivor);
        leavingNodes.ForEach(node => node.Leave());
        if (!world.RunUntil(() => StopHostsThatHaveLeft(world, survivor), ConvergenceTimeout, PollInterval))
        {
            throw new InvariantViolationException(
                "Convergence",
                $"some nodes are still leaving after {ConvergenceTimeout.TotalSeconds} s"
            );
        }

        var failed = leavingNodes.FindAll(node => node.ChordNode.LeaveError is not null);
        if (failed.Count > 0 && faultRate == 0)
        {
            var error = failed[0].ChordNode.LeaveError;
            throw new InvariantViolationException(
                "HandoverSucceeds",
                $"{failed[0].Self} could not hand over its keys: {error}"
            );
        }

        var finalOwners = survivor?.Nodes
            ?? leavingNodes.FindAll(node => node.ChordNode.OwnedRange.ConfirmedRange.IsWholeRing);
        var lost = keys.Count(key => finalOwners.Concat(failed).All(node => node.ChordNode.Store.Find(key) is null));
        if (lost > 0)
        {
            throw new InvariantViolationException("NoSilentLoss", $"{lost} keys were lost, and no node reported it");
        }

        return failed.Count == 0;
    }

    /// <summary>
    /// Stores one key on a node, using the node's ID as the key's ring position. Every node gets such a key, so the
    /// scenario notices if any node's data is lost.
    /// </summary>
    private static EntryName StoreOneKey(SimulatedChordNode node)
    {
        var name = new EntryName(node.Self.Id, "key");
        node.InvokeAndDrainOutbox(
            (machine, now) => machine.ImportEntries(now, [StoreEntry.CreateNextVersion(null, name, "value", 1, 0)])
        );
        return name;
    }

    /// <summary>
    /// Adds a host and returns as soon as its nodes have joined. At that point, few other nodes know about the new
    /// nodes.
    /// </summary>
    private static void AddHostAndWaitUntilJoined(ChordSimulationWorld world, int virtualNodes)
    {
        var address = ChordSimulationWorld.GetHostAddress(world.Hosts.Count);
        var nodes = Enumerable.Range(0, virtualNodes).Select(_ => world.AddNode(address)).ToList();
        nodes.ForEach(node => node.Join(NodeRef.WithUnknownId(world.Hosts[0].Address)));
        var pollInterval = TimeSpan.FromMilliseconds(1);
        if (!world.RunUntil(() => nodes.TrueForAll(node => node.IsOnRing), ConvergenceTimeout, pollInterval))
        {
            throw new InvariantViolationException(
                "Convergence",
                $"the nodes at {address} have not joined after {ConvergenceTimeout.TotalSeconds} s"
            );
        }
    }

    /// <summary>Terminates each host whose nodes have all left the ring.</summary>
    /// <returns>Whether every host except <paramref name="survivor"/> has terminated.</returns>
    private static bool StopHostsThatHaveLeft(ChordSimulationWorld world, SimulatedChordHost? survivor)
    {
        foreach (var host in world.Hosts)
        {
            if (host.IsRunning && host.Nodes.All(node => node.ChordNode.State == NodeState.Left))
            {
                world.KillHost(host, resetsConnections: true);
            }
        }

        return world.Hosts.All(host => host == survivor || !host.IsRunning);
    }
}
