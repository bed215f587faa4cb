using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class SnapshotJobFactoryTests
{
    [Fact]
    public void Each_follower_waits_only_for_its_latest_read()
    {
        var cluster = new ThreeMemberCluster();
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        var leader = cluster.LeaderId;
        for (var count = 0; count < 3; count++)
        {
            cluster.Execute(leader, new NextIdsCommand("orders"));
        }

        var reports = new List<MemberInput>();
        var factory = new SnapshotJobFactory(cluster.GetStorage(leader), releaseLog: _ => { }, reports.Add);

        List<Action> jobs = [.. Read(follower: 8, index: 1), .. Read(9, 2), .. Read(8, 2), .. Read(8, 3)];
        Assert.Equal(2, jobs.Count);
        jobs.ForEach(job => job());
        Assert.Single(Read(follower: 8, index: 4))();

        Assert.Equal(
            [(8, 3L), (9, 2L), (8, 4L)],
            reports.Cast<EntriesReadInput>().Select(read => (read.To.Value, read.Entries.LastIndex.Value))
        );

        List<Action> Read(int follower, long index)
        {
            var effects = new MemberEffects();
            effects.EntriesToRead.Add(
                new EntriesToRead(new MemberId(follower), new LogIndex(index), new LogIndex(index))
            );
            return [.. factory.GetReadJobs(effects)];
        }
    }
}
