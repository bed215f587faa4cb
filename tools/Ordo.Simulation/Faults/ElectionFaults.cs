using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>Faults that crash members at the moments that are critical for election safety.</summary>
internal static class ElectionFaults
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
    [new("crash after a vote", CrashVoterAfterVote), new("new leaders crash", CrashNewLeaders)];

    /// <summary>
    /// Tests that a vote survives a crash. The fault cuts the links between two members, and crashes the leader to
    /// force an election. After each vote, it restarts the voter and isolates the candidate that got the vote. A rival
    /// candidate can then ask that voter for a second vote in the same term.
    /// </summary>
    private static Action? CrashVoterAfterVote(FaultContext context)
    {
        var (observer, network, hosts) = (context.World.Observer, context.World.Network, context.World.Hosts);
        if (hosts.Count < 3 || context.LeaderHost is not { } leader)
        {
            return null;
        }

        var first = context.Random.Next(hosts.Count);
        var second = (first + 1 + context.Random.Next(hosts.Count - 1)) % hosts.Count;
        List<NetworkLink> cutLinks =
        [
            network[hosts[first].MemberId, hosts[second].MemberId],
            network[hosts[second].MemberId, hosts[first].MemberId],
        ];
        var hasEnded = false;
        cutLinks.ForEach(link => link.Cut(buffersMessages: false));
        void OnVote(MemberProcess voter, MemberId candidate) =>
            context.World.EventQueue.ScheduleAfter(2 * network.CurrentProfile.MaxDelay, () =>
            {
                if (hasEnded)
                {
                    return; // The fault has ended, so a link that is cut now would never be healed.
                }

                List<NetworkLink> links = [.. network.GetLinksFrom(candidate), .. network.GetLinksTo(candidate)];
                links.ForEach(link => link.Cut(buffersMessages: false));
                cutLinks.AddRange(links);
                CrashAndRestartImmediately(context, voter);
            });

        observer.VoteGranted += OnVote;
        CrashFaults.CrashHost(leader, losePower: false);
        leader.StartProcessAfter(context.Random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)));
        return () =>
        {
            hasEnded = true;
            observer.VoteGranted -= OnVote;
            cutLinks.ForEach(link => link.Heal());
        };
    }

    private static void CrashAndRestartImmediately(FaultContext context, MemberProcess voter)
    {
        if (!voter.HasEnded)
        {
            CrashFaults.CrashHost(voter.Host, losePower: context.Random.NextBool(0.5));
            voter.Host.StartProcessAfter(context.Random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)));
            context.RecordFaultOccurred();
        }
    }

    /// <summary>
    /// Crashes each new leader at one of three randomly chosen moments. The crash comes after a short delay, or before
    /// the leader's first entries reach a follower, or when the leader first applies an entry. A series of these
    /// crashes produces the scenario in figure 8 of the Raft paper.
    /// </summary>
    private static Action CrashNewLeaders(FaultContext context)
    {
        var observer = context.World.Observer;
        var losePower = context.Random.NextBool(0.4);
        var maxDelay = TimeSpan.FromMilliseconds(context.Random.NextBool(0.5) ? 5 : 60);
        HashSet<MemberProcess> crashOnFirstApply = [];
        void OnBecameLeader(MemberProcess process)
        {
            switch (context.Random.Next(3))
            {
                case 0:
                    CrashLeaderAfterDelay(
                        context,
                        process,
                        context.Random.NextInRange(TimeSpan.Zero, maxDelay),
                        losePower,
                        cutLinks: []
                    );
                    break;
                case 1:
                    CrashLeaderAfterDelay(
                        context,
                        process,
                        context.World.Profile.FlushLatencyRange.Max + maxDelay,
                        losePower,
                        CutOutgoingLinks(context, process)
                    );
                    break;
                default:
                    crashOnFirstApply.Add(process);
                    break;
            }
        }

        void OnFirstApply(MemberProcess process)
        {
            if (crashOnFirstApply.Remove(process))
            {
                CrashLeaderAfterDelay(context, process, TimeSpan.Zero, losePower, cutLinks: []);
            }
        }

        observer.BecameLeader += OnBecameLeader;
        observer.FirstEntryAppliedAsLeader += OnFirstApply;
        return () =>
        {
            observer.BecameLeader -= OnBecameLeader;
            observer.FirstEntryAppliedAsLeader -= OnFirstApply;
        };
    }

    private static List<NetworkLink> CutOutgoingLinks(FaultContext context, MemberProcess process)
    {
        List<NetworkLink> links = [.. context.World.Network.GetLinksFrom(process.MemberId)];
        links.ForEach(link => link.Cut(buffersMessages: false));
        return links;
    }

    private static void CrashLeaderAfterDelay(
        FaultContext context,
        MemberProcess process,
        TimeSpan delay,
        bool losePower,
        List<NetworkLink> cutLinks
    ) => context.World.EventQueue.ScheduleAfter(delay, () =>
        {
            cutLinks.ForEach(link => link.Heal());
            if (!process.HasEnded && process.Member is { Role: ConsensusRole.Leader })
            {
                context.SetTargetHost(process.Host);
                CrashFaults.CrashHost(process.Host, losePower);
                process.Host.StartProcessAfter(context.PickDuration(5, 1200));
                context.RecordFaultOccurred();
            }
        });
}
