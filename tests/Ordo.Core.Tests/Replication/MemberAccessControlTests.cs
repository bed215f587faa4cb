using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests the access control that a member performs outside the state machine.</summary>
public sealed class MemberAccessControlTests
{
    private static readonly MemberId[] MemberIds = [new(1), new(2), new(3)];

    private readonly ThreeMemberCluster _cluster = new();

    public MemberAccessControlTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        foreach (
            var (id, other) in MemberIds.SelectMany(id =>
                MemberIds.Where(other => other != id).Select(other => (id, other))
            )
        )
        {
            _cluster.EnqueueInput(
                id,
                new HandshakeReceivedInput(
                    new Handshake(
                        other,
                        id,
                        _cluster.Configuration.FindMember(other)!.DirectoryId,
                        _cluster.Configuration
                    )
                )
            );
        }

        GrantAdmin("root");
    }

    [Fact]
    public void Leader_rejects_a_membership_change_from_a_revoked_or_anonymous_client()
    {
        var revoked = GrantAdmin("fired");
        SubmitAndAssertOk(new DeleteUserCommand("fired"));

        foreach (var principal in new[] { revoked, Principal.Anonymous })
        {
            var removal = new MembershipChange.RemoveMember(_cluster.FirstFollowerId.Value);
            var failure = _cluster.ChangeMembership(removal, principal);
            Assert.Equal(FailureKind.Rejected, failure?.Kind);
            Assert.Contains("admin permission", failure?.Reason, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Revocation_in_the_last_command_survives_a_restart_without_a_quorum()
    {
        GrantAdmin("fired");
        SubmitAndAssertOk(new DeleteUserCommand("fired"));
        _cluster.RunFor(1000);
        Array.ForEach(MemberIds, _cluster.KillMemberWithPowerLoss);

        _cluster.StartMember(MemberIds[0]);
        _cluster.RunFor(100);

        Assert.Equal("root", Assert.Single(_cluster[MemberIds[0]].State.AccessControl.Users).Name);
    }

    [Fact]
    public void One_user_cannot_fill_the_queue_of_pending_commands()
    {
        var (heavyUser, lightUser) = (GrantAdmin("greedy"), GrantAdmin("modest"));
        var command = new NextIdsCommand("ids");

        var flood = Enumerable
            .Range(0, 17_000)
            .Select(_ => _cluster.SubmitCommand(_cluster.LeaderId, command, principal: heavyUser))
            .ToList();
        var other = _cluster.TryExecute(_cluster.LeaderId, command, principal: lightUser);

        Assert.NotNull(flood[^1].Failure);
        Assert.NotNull(other.Result);
        _cluster.Execute(_cluster.LeaderId, command, principal: heavyUser);
    }

    [Fact]
    public void Keep_alives_at_every_member_delay_another_user_by_about_one_window_each()
    {
        var (heavyUser, lightUser) = (GrantAdmin("greedy"), GrantAdmin("modest"));
        _cluster.RunFor(100);
        var keepAlive = new RenewLeasesCommand([.. Enumerable.Repeat(1UL, 1000)]);
        var flood = Enumerable
            .Range(0, 600)
            .Select(i => _cluster.SubmitCommand(MemberIds[i % 3], keepAlive, principal: heavyUser))
            .ToList();
        _cluster.RunFor(1);

        _cluster.Execute(_cluster.FirstFollowerId, new NextIdsCommand("ids"), principal: lightUser);

        Assert.InRange(flood.Count(callback => callback.Result is not null), 0, 60);
        _cluster.RunUntil(() => flood.TrueForAll(callback => callback.Result is not null));
    }

    [Fact]
    public void Many_due_leases_of_one_user_do_not_delay_the_expiry_of_another_lease()
    {
        var (heavyUser, lightUser) = (GrantAdmin("greedy"), GrantAdmin("modest"));
        var leases = _cluster[_cluster.LeaderId].State.Leases;
        for (var i = 0; i < 5000; i++)
        {
            _cluster.SubmitCommand(_cluster.LeaderId, new CreateLeaseCommand(1000), principal: heavyUser);
        }

        _cluster.RunUntil(() => leases.Count == 5000);
        var grant = _cluster.Execute(_cluster.LeaderId, new CreateLeaseCommand(1000), principal: lightUser);

        _cluster.RunUntil(() => leases.Find(grant.GetPayload<GrantedLease>().LeaseId) is null);

        Assert.InRange(leases.Count, 2000, 5000);
    }

    [Fact]
    public void Replay_after_a_reload_does_not_bring_back_a_deleted_user()
    {
        var (follower, progress) = (_cluster.FirstFollowerId, new PublishedProgress());
        GrantAdmin("fired");
        _cluster.RunFor(100);
        _cluster.EnqueueInput(follower, new SnapshotDueInput(IsImmediate: true));
        _cluster.RunFor(100);
        SubmitAndAssertOk(new DeleteUserCommand("fired"));
        _cluster.RunFor(100);
        progress.OnStepEnded(_cluster[follower]);

        _cluster.KillMemberWithPowerLoss(follower);
        _cluster.StartMember(follower);
        progress.OnStepEnded(_cluster[follower]);

        Assert.Contains(_cluster[follower].State.AccessControl.Users, user => user.Name == "fired");
        Assert.Equal(["root"], progress.Users.Select(user => user.Name));
    }

    private Principal GrantAdmin(string name)
    {
        SubmitAndAssertOk(new CreateUserCommand(name, default, [new AccessRule(Permission.Admin, "")]));
        return _cluster[_cluster.LeaderId].State.AccessControl.Users.Single(user => user.Name == name).TokenPrincipal;
    }

    private void SubmitAndAssertOk(Command command) =>
        Assert.Equal(CommandStatus.Ok, _cluster.TryExecute(_cluster.LeaderId, command).Result?.Status);
}
