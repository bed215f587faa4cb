using System.Net;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Runtime;

namespace Ordo.Server.Tests.Runtime;

/// <summary>What a member says of the others.</summary>
public sealed class ClusterViewTests
{
    private static readonly MemberId One = new(1);
    private static readonly MemberId Two = new(2);

    [Fact]
    public void A_member_that_has_just_started_hears_the_leader_before_any_word_of_its_status() =>
        Assert.Equal(["follower", "leader", "unreachable"], RolesIn(leader: Two, others: []));

    [Fact]
    public void Who_led_when_it_last_told_leads_no_more_once_that_is_known() =>
        Assert.Equal(
            ["follower", "follower", "unreachable"],
            RolesIn(
                MemberId.None,
                new()
                {
                    [Two] = (
                        new MemberStatus(OrderRole.Leader, new LogIndex(7), default, default, default),
                        new Instant(2)
                    ),
                }
            )
        );

    private static IEnumerable<string> RolesIn(MemberId leader, Dictionary<MemberId, (MemberStatus, Instant)> others)
    {
        var view = new MemberView
        {
            Self = One,
            Term = new Term(3),
            Role = OrderRole.Follower,
            Leader = leader,
            LastIndex = default,
            FlushedIndex = default,
            CommitIndex = default,
            AppliedIndex = default,
            Position = 0,
            Hash = default,
            PendingCommands = 0,
            Sequences = 0,
            Numbers = 0,
            Keys = 0,
            Topics = 0,
            TopicBytes = 0,
            IdsGiven = 0,
            DiskHasRoom = true,
            Others = others,
            Roster = Roster.Formed(
                Guid.NewGuid(),
                Enumerable.Range(1, 3).ToDictionary(id => new MemberId(id), _ => Guid.NewGuid())
            ),
        };
        var configured = Enumerable
            .Range(1, 3)
            .Select(id => new ConfiguredMember(id, new DnsEndPoint("x", id), $"x:{id}"))
            .ToList();
        return ClusterView
            .Of(view.Roster, configured, _ => null, view, silent: new Instant(1))
            .Members.Select(member => member.Role);
    }
}
