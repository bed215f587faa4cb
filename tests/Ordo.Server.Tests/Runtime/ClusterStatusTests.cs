using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using MemberRole = Ordo.Protocol.V1.MemberRole;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Tests the roles that a member reports for its peers.</summary>
public sealed class ClusterStatusTests
{
    private static readonly MemberId Member1Id = new(1);
    private static readonly MemberId Member2Id = new(2);

    [Fact]
    public void Reports_the_known_leader_before_its_status_arrives() =>
        Assert.Equal(
            [MemberRole.Follower, MemberRole.Leader, MemberRole.Unreachable],
            GetReportedMemberRoles(leader: Member2Id, peerStatuses: [])
        );

    [Fact]
    public void Reports_a_former_leader_as_follower_despite_its_stale_status() =>
        Assert.Equal(
            [MemberRole.Follower, MemberRole.Follower, MemberRole.Unreachable],
            GetReportedMemberRoles(
                MemberId.None,
                new()
                {
                    [Member2Id] = (
                        new MemberStatus(ConsensusRole.Leader, new LogIndex(7), default, default, default),
                        new Instant(2)
                    ),
                }
            )
        );

    [Theory]
    [InlineData(2, 3)]
    [InlineData(0, 93)] // The peer is unreachable, so it falls further behind.
    public void Lag_of_a_reachable_peer_excludes_the_entries_since_its_status(long receivedAt, long lag)
    {
        var peer = new MemberStatus(ConsensusRole.Follower, new LogIndex(7), default, default, default);
        var cluster = CreateStatus(Member1Id, new() { [Member2Id] = (peer, new Instant(receivedAt)) });
        Assert.Equal(lag, cluster.GetLag(cluster.Members[1]));
    }

    private static IEnumerable<MemberRole> GetReportedMemberRoles(
        MemberId leader,
        Dictionary<MemberId, (MemberStatus, Instant)> peerStatuses
    ) => CreateStatus(leader, peerStatuses).Members.Select(member => member.Role);

    private static ClusterStatus CreateStatus(
        MemberId leader,
        Dictionary<MemberId, (MemberStatus, Instant)> peerStatuses
    )
    {
        var localInfo = new LocalMemberInfo
        {
            SelfId = Member1Id,
            Term = new Term(3),
            Role = ConsensusRole.Follower,
            LeaderId = leader,
            AppliedIndex = new LogIndex(100),
            AppliedIndexAtPeerStatus = peerStatuses.Keys.ToDictionary(id => id, _ => new LogIndex(10)),
            PeerStatuses = peerStatuses,
            Configuration = ClusterConfiguration.CreateInitial(
                Guid.NewGuid(),
                Enumerable.Range(1, 3).ToDictionary(id => new MemberId(id), _ => Guid.NewGuid())
            ),
        };
        var configured = Enumerable
            .Range(1, 3)
            .Select(id => new ClusterFileMember(id, "x", ApiPort: id, PeerPort: id, "data"))
            .ToList();
        return ClusterStatus.Create(
            localInfo.Configuration,
            configured,
            _ => null,
            localInfo,
            unreachableBefore: new Instant(1),
            new LogBackendStatus("raft", [], IsHealthy: true, "")
        );
    }
}
