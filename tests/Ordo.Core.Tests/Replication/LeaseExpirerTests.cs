using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests when a cluster expires leases. All times are simulated.</summary>
public sealed class LeaseExpirerTests
{
    private const int TtlMs = 3000;
    private const int ToleranceMs = 100;

    private readonly ThreeMemberCluster _cluster = new();
    private readonly ulong _lease;

    /// <summary>When the last command was submitted.</summary>
    private long _sentAtMs;

    public LeaseExpirerTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        _lease = Apply(new CreateLeaseCommand(TtlMs)).GetPayload<GrantedLease>().LeaseId;
    }

    private long NowMs => _cluster.NowMicroseconds / 1000;

    private ILeasesView Leases => _cluster[_cluster.LeaderId].State.Leases;

    [Fact]
    public void An_idle_cluster_expires_a_lease_with_a_single_command()
    {
        AssertExpiresOneTtlAfter(_sentAtMs);

        _cluster.RunFor(1000);
        Assert.Equal(_lease + 1, _cluster[_cluster.LeaderId].State.Position);
    }

    [Fact]
    public void Leases_with_many_ephemeral_nodes_expire_in_separate_steps()
    {
        ulong[] leases = [_lease, Apply(new CreateLeaseCommand(TtlMs)).GetPayload<GrantedLease>().LeaseId];
        var create = new CreateNode("/", null, NodeLifetime.Ephemeral, IsSequential: true);
        foreach (var lease in leases)
        {
            Apply(new UpdateTreeCommand([.. Enumerable.Repeat(create, 1000)], AclIdentity.Anyone, lease));
        }

        Apply(new RenewLeasesCommand(leases));

        _cluster.RunUntil(() => Leases.Count < 2);
        Assert.Equal(1, Leases.Count);
        _cluster.RunUntil(() => Leases.Count == 0, ToleranceMs);
    }

    [Fact]
    public void Each_renewal_gives_a_full_ttl()
    {
        for (var i = 0; i < 3; i++)
        {
            _cluster.RunFor(TtlMs - ToleranceMs);
            Apply(new RenewLeasesCommand([_lease]));
        }

        AssertExpiresOneTtlAfter(_sentAtMs);
    }

    [Fact]
    public void A_revoked_lease_is_removed_after_a_full_ttl()
    {
        _cluster.RunFor(TtlMs / 2);
        Apply(new RevokeLeaseCommand(_lease));

        AssertExpiresOneTtlAfter(_sentAtMs);
    }

    [Theory]
    [InlineData(-24)]
    [InlineData(24)]
    public void A_jump_of_the_wall_clock_has_no_effect(int hours)
    {
        _cluster.RunFor(TtlMs / 2);
        _cluster.WallClockSkewByMember[_cluster.LeaderId] = TimeSpan.FromHours(hours);

        AssertExpiresOneTtlAfter(_sentAtMs);
    }

    [Fact]
    public void A_new_leader_gives_a_full_ttl()
    {
        _cluster.RunFor(TtlMs - ToleranceMs);
        _cluster.KillMemberWithPowerLoss(_cluster.LeaderId);
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);

        AssertExpiresOneTtlAfter(NowMs);
    }

    [Fact]
    public void A_lease_that_becomes_due_without_a_quorum_gets_a_full_ttl()
    {
        _cluster.RunFor(TtlMs - ToleranceMs);
        _cluster.ShouldInterceptMessage = _ => true;
        _cluster.RunFor(TtlMs);
        _cluster.ShouldInterceptMessage = _ => false;
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);

        AssertExpiresOneTtlAfter(NowMs);
    }

    [Fact]
    public void A_lease_that_becomes_due_during_a_pause_gets_a_full_ttl()
    {
        _cluster.RunFor(TtlMs / 2);
        _cluster.PauseAllMembers(TtlMs);

        AssertExpiresOneTtlAfter(NowMs, toleranceMs: 1000); // The pause may cause an election.
    }

    [Fact]
    public void Thousands_of_leases_that_are_due_together_all_expire()
    {
        for (var i = 0; i < 2500; i++)
        {
            _cluster.SubmitCommand(_cluster.LeaderId, new CreateLeaseCommand(TtlMs));
        }

        _cluster.RunUntil(() => Leases.Count == 2501);

        AssertExpiresOneTtlAfter(NowMs);
    }

    [Fact]
    public void A_member_that_rejects_writes_as_busy_still_accepts_a_keep_alive()
    {
        var flood = Enumerable
            .Range(0, 17_000)
            .Select(_ => _cluster.SubmitCommand(_cluster.LeaderId, new CreateSessionCommand()))
            .ToList();

        var renewed = Apply(new RenewLeasesCommand([_lease])).GetPayload<RenewedLeases>();

        Assert.NotNull(flood[^1].Failure);
        Assert.Equal([TtlMs], renewed.TtlsMs);
    }

    private CommandResult Apply(Command command)
    {
        _sentAtMs = NowMs;
        return _cluster.Execute(_cluster.LeaderId, command);
    }

    private void AssertExpiresOneTtlAfter(long startMs, int toleranceMs = ToleranceMs)
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone && Leases.Count == 0);
        Assert.InRange(NowMs - startMs, TtlMs, TtlMs + toleranceMs);
    }
}
