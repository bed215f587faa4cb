using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

public sealed class MembershipAuditTests
{
    [Fact]
    public void Follower_records_a_removal_once_and_rebuilds_the_record_from_its_log()
    {
        var cluster = new ThreeMemberCluster();
        cluster.RunUntil(() => !cluster.LeaderId.IsNone);
        var admin = new CreateUserCommand("root", default, [new(Permission.Admin, "")]);
        cluster.Execute(cluster.LeaderId, admin);
        cluster.RunFor(1000);
        var (leader, follower) = (cluster.LeaderId, cluster.FirstFollowerId);
        var removed = cluster.Configuration.Voters.Single(id => id != leader && id != follower);
        var sender = Assert.Single(cluster[leader].State.AccessControl.Users).CertificatePrincipal;
        cluster.KillMemberWithPowerLoss(removed);
        cluster.EventsByMember[follower].Delivered.Clear();

        var change = new MembershipChange.RemoveMember(removed.Value);
        cluster.EnqueueInput(leader, new MembershipChangeInput(new ResultRecordingCallback(), change, sender));
        cluster.RunUntil(() => cluster.EventsByMember[follower].Delivered.OfType<MessagesPublished>().Any());
        cluster.KillMemberWithPowerLoss(follower);
        cluster.StartMember(follower);
        cluster.RunUntil(() => cluster[follower].State.Hash == cluster[leader].State.Hash);

        var page = cluster[follower].State.Audit.ReadPage(sender, new AuditQuery(ActionPrefix: "member."), limit: 10);
        var record = Assert.Single(page!.Records);
        Assert.Equal(("root", "member.remove", removed.ToString()), (record.User, record.Action, record.Name));
        Assert.InRange(record.TimeMs - ThreeMemberCluster.StartUnixMs, 0, cluster.NowMicroseconds / 1000);
    }

    [Fact]
    public void Each_stage_of_a_member_has_its_own_action()
    {
        var current = new ClusterConfiguration(Guid.NewGuid(), [new MemberEntry(new MemberId(1), Guid.NewGuid())]);
        var learner = new MemberEntry(new MemberId(2), Guid.NewGuid(), IsVoter: false, PeerAddress: "host:7412");

        var added = Change(current.WithMember(learner))!;
        Assert.Equal((AuditRules.SystemUser, "member.add", "2"), (added.User, added.Action, added.Name));
        Assert.Equal(("address", "host:7412"), added.Details[0]);
        Assert.Equal("member.promote", Change(current.WithMember(learner with { IsVoter = true }))?.Action);
        Assert.Equal("member.replace", Change(current.WithMember(learner with { DirectoryId = Guid.Empty }))?.Action);
        Assert.Equal("member.update", Change(current.WithMember(learner))?.Action);
        Assert.Equal("member.remove", Change(current.WithoutMember(2))?.Action);
        Assert.Null(Change(current with { RequiresPeerTls = true }));

        AuditRecord? Change(ClusterConfiguration next)
        {
            var proposal = new ConfigurationProposal(current, next, request: null);
            current = next;
            return proposal.Describe(new OrdoState(), wallClockMs: 1);
        }
    }
}
