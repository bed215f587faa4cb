using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests that a new member cannot open a cluster to other machines.</summary>
public sealed class ExposedMemberTests
{
    private const string OldAddress = "192.0.2.1:7412";

    private readonly ThreeMemberCluster _cluster = new();

    public ExposedMemberTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _cluster.RunFor(1500); // Let all members report their status.
    }

    private Member Leader => _cluster[_cluster.LeaderId];

    [Fact]
    public void Member_is_added_only_with_TLS_and_users()
    {
        Assert.Contains("without TLS", Add(MemberExposure.NeedsTls), StringComparison.Ordinal);
        Assert.Contains("without users", Add(MemberExposure.NeedsUsers), StringComparison.Ordinal);

        _cluster.Execute(_cluster.LeaderId, new CreateUserCommand("root", new byte[32], [new(Permission.Admin, "")]));

        Assert.Contains("without TLS", Add(MemberExposure.NeedsTls), StringComparison.Ordinal);
        Assert.Null(Add(MemberExposure.NeedsUsers));
    }

    [Theory]
    [InlineData(MemberExposure.None, MemberExposure.NeedsTls, OldAddress, true)]
    [InlineData(MemberExposure.None, MemberExposure.None, "192.0.2.2:7412", false)]
    [InlineData(MemberExposure.NeedsTls, MemberExposure.NeedsTls, OldAddress, false)]
    [InlineData(MemberExposure.NeedsTls, MemberExposure.NeedsTls, "192.0.2.2:7412", true)]
    public void Exposed_replacement_joins_only_an_open_cluster_at_its_old_address(
        MemberExposure leader,
        MemberExposure replacement,
        string address,
        bool isRefused
    )
    {
        var awaited = new MemberEntry(_cluster.FirstFollowerId, Guid.Empty, IsVoter: false, PeerAddress: OldAddress);
        var manager = new MembershipManager(
            _cluster.LeaderId,
            Leader.Configuration.WithMember(awaited),
            isSecure: false,
            FeatureLevel.Initial,
            () => Leader.State.Quotas
        )
        {
            OwnExposure = leader,
        };

        manager.OnHandshake(CreateHandshake(awaited.Id, replacement) with { PeerAddress = address }, now: default);

        Assert.Equal(isRefused, manager.FindRefusal(awaited) is not null);
    }

    private static Handshake CreateHandshake(MemberId from, MemberExposure exposure) =>
        new(from, MemberId.None, Guid.NewGuid(), SenderConfiguration: null) { Exposure = exposure };

    private string? Add(MemberExposure exposure)
    {
        var change = new MembershipChange.AddMember(CreateHandshake(new MemberId(4), exposure), IsLearner: true);
        return _cluster.ChangeMembership(change)?.Reason;
    }
}
