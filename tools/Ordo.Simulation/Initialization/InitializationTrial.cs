using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Simulation;

/// <summary>A short run in which operators initialize a cluster while members crash and disks come and go.</summary>
/// <remarks>
/// A trial can lose every disk, after which a second cluster is legitimate. The other checkers assume one cluster, so
/// the members of a trial only exchange handshakes and never read their logs.
/// </remarks>
internal sealed class InitializationTrial(SimulationWorld world)
{
    private const int FaultCount = 16;

    private static readonly TimeSpan CompletionTimeout = TimeSpan.FromSeconds(20);

    private readonly SeededRandom _random = world.CreateNamedRandom("initialization faults");
    private readonly List<(SimulatedHost Host, MemoryDisk Disk)> _lostDisks = [];
    private bool _hasLostData;

    /// <summary>Whether a running member has accepted a proposal and does not know of a commit.</summary>
    private bool IsInProgress =>
        world.Hosts.Any(host => host.Process?.Identity is { AcceptedProposal: not null, Configuration: null });

    public void Run()
    {
        List<Action<SimulatedHost>> faults = [Kill, LosePower, FailDiskOperation, Pause, CutLinks];
        if (_random.NextBool(0.6))
        {
            faults.AddRange([LoseDisk, LoseOtherDisks, ReturnDisk, ReturnDisk]);
            if (world.ExternalLogBackend is not null)
            {
                faults.Add(_ => LoseExternalLog());
            }
        }

        world.StartCluster();
        for (var i = 0; i < FaultCount; i++)
        {
            // The commit follows the first acceptance within a few round trips, so the faults aim at that period.
            RunUntil(() => IsInProgress, 3 * PickDuration());
            var roundTrip = 2 * world.Profile.NetworkProfile.MaxDelay;
            var delay = _random.NextBool(0.6) ? _random.NextInRange(TimeSpan.Zero, roundTrip) : PickDuration();
            world.RunUntil(world.EventQueue.Now + delay);
            world.Counters.FaultsDuringInitialization += IsInProgress ? 1 : 0;
            faults[_random.Next(faults.Count)](world.Hosts[_random.Next(world.Hosts.Count)]);
        }

        if (_hasLostData)
        {
            // The members may now refuse forever. The operator follows their advice to start over.
            world.Hosts.ToList().ForEach(host => host.KillProcessAndMount(new MemoryDisk()));
            LoseExternalLog();
        }

        RunUntil(HaveAllJoinedOneCluster, CompletionTimeout);
        if (!HaveAllJoinedOneCluster())
        {
            throw new InvariantViolationException(
                nameof(LivenessChecker),
                "the members did not end in one cluster after the faults"
            );
        }
    }

    private bool HaveAllJoinedOneCluster() =>
        world.Hosts[0].Process?.Identity.Configuration is { } first
        && world.Hosts.All(host => host.Process?.Identity.Configuration?.ClusterId == first.ClusterId);

    private void Kill(SimulatedHost host)
    {
        host.KillProcess();
        Restart(host, "is killed");
    }

    private void LosePower(SimulatedHost host)
    {
        host.LosePower();
        Restart(host, "loses power");
    }

    private void FailDiskOperation(SimulatedHost host)
    {
        host.IsDiskErrorInjected = true;
        host.LosesPowerOnDiskError = _random.NextBool(0.5);
        host.Disk.InjectFailureUntilRestart(_random.Next(12));
    }

    private void Pause(SimulatedHost host)
    {
        if (host.Process is { } process)
        {
            world.Trace.WriteLine($"M{host.MemberId} is paused");
            process.Pause();
            world.EventQueue.ScheduleAfter(PickDuration(), process.Resume);
        }
    }

    private void CutLinks(SimulatedHost host)
    {
        world.Trace.WriteLine($"M{host.MemberId} cannot send");
        foreach (var link in world.Network.GetLinksFrom(host.MemberId))
        {
            link.Cut(buffersMessages: false);
            world.EventQueue.ScheduleAfter(PickDuration(), link.Heal);
        }
    }

    private void LoseDisk(SimulatedHost host)
    {
        world.Counters.DisksLostDuringInitialization += IsInProgress ? 1 : 0;
        SwapDisk(host, new MemoryDisk());
        Restart(host, "loses its disk");
    }

    private void LoseOtherDisks(SimulatedHost survivor) =>
        world.Hosts.Where(host => host != survivor).ToList().ForEach(LoseDisk);

    private void ReturnDisk(SimulatedHost host)
    {
        if (_lostDisks.FindAll(lost => lost.Host == host) is { Count: > 0 } candidates)
        {
            world.Counters.DisksReturnedDuringInitialization += IsInProgress ? 1 : 0;
            var returned = candidates[_random.Next(candidates.Count)];
            _lostDisks.Remove(returned);
            SwapDisk(host, returned.Disk);
            Restart(host, "gets an earlier disk back");
        }
    }

    /// <summary>Empties the external log while all members are down.</summary>
    private void LoseExternalLog()
    {
        _hasLostData = true;
        world.Hosts.ToList().ForEach(Kill);
        world.Initialization.ExternalLogCluster = null;
    }

    private void SwapDisk(SimulatedHost host, MemoryDisk disk)
    {
        _hasLostData = true;
        _lostDisks.Add((host, host.Disk));
        host.KillProcessAndMount(disk);
    }

    private void Restart(SimulatedHost host, string cause)
    {
        world.Trace.WriteLine($"M{host.MemberId} {cause}");
        host.StartProcessAfter(PickDuration());
    }

    private TimeSpan PickDuration() => _random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(300));

    private void RunUntil(Func<bool> condition, TimeSpan timeout)
    {
        var deadline = world.EventQueue.Now + timeout;
        while (!condition() && world.EventQueue.RunNext(deadline)) { }
    }
}
