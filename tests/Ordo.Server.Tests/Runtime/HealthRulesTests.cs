using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;
using ClusterHealth = Ordo.Protocol.V1.ClusterHealth;
using MemberRole = Ordo.Protocol.V1.MemberRole;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests the health that member 1 reports. A peer without a status is down.</summary>
public sealed class HealthRulesTests
{
    private static readonly LogBackendStatus OnRaft = new("raft", [], IsHealthy: true, "");
    private static readonly LogBackendStatus OnEtcd = new("etcd", ["etcd:2379"], IsHealthy: true, "");
    private static readonly MemberStatus Working = new(ConsensusRole.Follower, default, default, default, default);
    private static readonly MemberStatus Receiving = Working with { SnapshotTransfer = new(1 << 20, 4 << 20) };

    [Fact]
    public void Cluster_is_healthy_while_every_voter_works()
    {
        AssertHealth(ClusterHealth.Healthy, "a quorum needs 2.", CreateInfo([Working, Working]));
        AssertHealth(ClusterHealth.Healthy, "Member 3 is unreachable.", CreateInfo([Working, null], voterCount: 2));
    }

    [Fact]
    public void Voter_with_a_problem_degrades_the_cluster()
    {
        var disconnected = CreateInfo([Working, Working]) with { DisconnectedPeers = [new MemberId(2)] };
        var behind = Working with { Problem = "Behind." };

        AssertHealth(ClusterHealth.Degraded, "Member 2 is unreachable.", disconnected);
        AssertHealth(ClusterHealth.Degraded, "Member 3 is unreachable.", CreateInfo([Working, null]));
        AssertHealth(ClusterHealth.Degraded, "Member 3 reports: Behind.", CreateInfo([Working, behind]));
        AssertHealth(ClusterHealth.Degraded, "and has 1.0 of 4.0 MiB.", CreateInfo([Working, Receiving]));
    }

    [Fact]
    public void Voter_that_needs_a_snapshot_does_not_count_toward_the_quorum() =>
        AssertHealth(ClusterHealth.Unavailable, "Member 3 is unreachable.", CreateInfo([Receiving, null]));

    [Fact]
    public void Voters_that_only_lack_a_leader_count_as_working()
    {
        const string Outage = "No leader.";
        var info = CreateInfo([Working with { Problem = Outage }, null, null, null]) with
        {
            BackendHealth = new(Outage),
            Problem = Outage,
        };
        var cluster = CreateStatus(info, OnRaft with { IsHealthy = false, Detail = Outage });

        Assert.Equal(ClusterHealth.Unavailable, HealthRules.GetHealth(cluster));
        Assert.StartsWith(
            "2 of 5 voters working, and a quorum needs 3. No leader. Member 3 is unreachable.",
            HealthRules.Explain(cluster),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void One_member_suffices_on_etcd_but_cannot_trim_the_log()
    {
        AssertHealth(ClusterHealth.Healthy, "1 of 1 members working.", CreateInfo([]), OnEtcd);
        AssertHealth(ClusterHealth.Degraded, "Member 3 is unreachable.", CreateInfo([Working, null]), OnEtcd);
        AssertHealth(ClusterHealth.Degraded, "'ordo cluster replace 2'.", CreateInfo([null]), OnEtcd);

        var full = OnEtcd with { IsHealthy = false };
        AssertHealth(ClusterHealth.Unavailable, "'ordo cluster replace 2'.", CreateInfo([null]), full);
    }

    [Fact]
    public void Health_on_etcd_warns_if_no_majority_can_save_the_log()
    {
        const string Warning =
            "The log cannot be trimmed without 3 of the 5 members, so it will fill etcd. If member 3 will not return, "
            + "run 'ordo cluster remove 3' or 'ordo cluster replace 3'.";

        AssertHealth(ClusterHealth.Degraded, "5 is unreachable.", CreateInfo([Working, Working, null, null]), OnEtcd);
        AssertHealth(ClusterHealth.Degraded, Warning, CreateInfo([Working, null, null, null]), OnEtcd);
    }

    [Fact]
    public void Members_on_etcd_are_neither_followers_nor_learners() =>
        Assert.All(CreateStatus(CreateInfo([Working]), OnEtcd).Members, member =>
            Assert.Equal(MemberRole.Member, member.Role)
        );

    private static void AssertHealth(
        ClusterHealth health,
        string ending,
        LocalMemberInfo info,
        LogBackendStatus? backend = null
    )
    {
        var cluster = CreateStatus(info, backend ?? OnRaft);
        Assert.Equal(health, HealthRules.GetHealth(cluster));
        Assert.EndsWith(ending, HealthRules.Explain(cluster), StringComparison.Ordinal);
    }

    private static ClusterStatus CreateStatus(LocalMemberInfo info, LogBackendStatus backend) =>
        ClusterStatus.Create(info.Configuration, [], _ => null, info, unreachableBefore: new Instant(0), backend);

    private static LocalMemberInfo CreateInfo(MemberStatus?[] peers, int? voterCount = null)
    {
        var ids = Enumerable.Range(1, peers.Length + 1).Select(id => new MemberId(id)).ToList();
        var directories = ids.ToDictionary(id => id, _ => Guid.NewGuid());
        var running = ids.Skip(1).Zip(peers).Where(peer => peer.Second is not null);
        return new LocalMemberInfo
        {
            SelfId = ids[0],
            Term = default,
            Role = ConsensusRole.Follower,
            LeaderId = MemberId.None,
            AppliedIndex = default,
            Configuration = ClusterConfiguration.CreateInitial(Guid.NewGuid(), directories, voterCount),
            PeerStatuses = running.ToDictionary(peer => peer.First, peer => (peer.Second!, new Instant(1))),
            AppliedIndexAtPeerStatus = ids.ToDictionary(id => id, _ => default(LogIndex)),
        };
    }
}
