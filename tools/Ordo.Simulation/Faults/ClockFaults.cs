using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>Faults that pause processes or skew clocks.</summary>
internal static class ClockFaults
{
    /// <summary>The largest wall clock error, which is ten years.</summary>
    private const long MaxWallClockOffsetMs = 10 * 365 * 24 * 3_600_000L;

    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [
        new("leader paused", context => InjectProcessPause(context, context.LeaderHost)),
        new("member paused", context => InjectProcessPause(context, context.RandomRunningHost)),
        new("clock drift", InjectClockDrift),
        new("wall clock jump", InjectWallClockJump),
    ];

    private static Action? InjectProcessPause(FaultContext context, SimulatedHost? host)
    {
        if (host?.ProcessWithStartedMember is not { IsPaused: false } process)
        {
            return null;
        }

        context.SetTargetHost(host, asLeader: true);
        process.Pause();
        context.RecordFaultOccurred();
        return process.Resume;
    }

    /// <summary>
    /// Makes one monotonic clock run up to 20% fast or slow, which is far more than real clocks drift. Runs with
    /// lock clients stay within the smaller drift that leases tolerate.
    /// </summary>
    private static Action? InjectClockDrift(FaultContext context)
    {
        if (context.LeaderOrRandomHost is not { } host)
        {
            return null;
        }

        context.SetTargetHost(host, asLeader: true);
        var maxDrift = context.World.Profile.HasLockClients ? LockWorkload.MaxDriftPartsPerMillion : 200_000;
        host.Clock.SetDrift(context.World.EventQueue.Now, context.Random.NextInRange(-maxDrift, maxDrift));
        context.RecordFaultOccurred();
        return () => host.Clock.SetDrift(context.World.EventQueue.Now, 0);
    }

    /// <summary>
    /// Moves a host's wall clock by minutes or years, and sometimes restarts the member. In a cluster of several
    /// members, this fault always picks from the same minority of hosts.
    /// </summary>
    private static Action? InjectWallClockJump(FaultContext context)
    {
        var host =
            context.World.HostsWithUnreliableClocks.Count > 0
                ? context.World.HostsWithUnreliableClocks[
                    context.Random.Next(context.World.HostsWithUnreliableClocks.Count)
                ]
                : context.RandomRunningHost;
        if (host is null)
        {
            return null;
        }

        host.Clock.WallClockOffsetMs = PickWallClockOffset(
            context.Random,
            isSingleMember: context.World.Hosts.Count == 1
        );
        if (context.Random.NextBool(0.5) && host.Process is not null)
        {
            host.KillProcess();
            host.StartProcessAfter(context.PickDuration(5, 500));
        }

        context.RecordFaultOccurred();
        return FaultContext.NoOpHealAction;
    }

    /// <summary>
    /// Picks a wall clock error in milliseconds. A single-member cluster has no other clock to compare with, so its
    /// error is limited to 20 minutes.
    /// </summary>
    public static long PickWallClockOffset(SeededRandom random, bool isSingleMember)
    {
        var maxOffsetMs =
            isSingleMember ? 20 * 60_000
            : random.NextBool(0.3) ? MaxWallClockOffsetMs / 1000
            : MaxWallClockOffsetMs;
        return random.NextInRange(-maxOffsetMs, maxOffsetMs);
    }
}
