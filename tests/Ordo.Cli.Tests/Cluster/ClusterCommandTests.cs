using Ordo.Cli.Cluster;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Cli.Tests.Cluster;

/// <summary>Tests what <c>ordo cluster status</c> shows.</summary>
public sealed class ClusterCommandTests
{
    private static readonly ClusterInfo NoLeader = CreateStatus(leader: null, term: 0, MemberRole.Unreachable);
    private static readonly ClusterInfo UnreachableLeader = CreateStatus(leader: 2, term: 2, MemberRole.Unreachable);
    private static readonly ClusterInfo Healthy = CreateStatus(leader: 2, term: 3, MemberRole.Leader);
    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly TestClock _clock = new();

    [Fact]
    public async Task Status_queries_the_next_member_while_some_are_unreachable() =>
        Assert.Same(Healthy, await FetchAsync(Member(NoLeader), Member(UnreachableLeader), Member(Healthy), Member()));

    [Fact]
    public async Task Status_prefers_the_most_complete_response() =>
        Assert.Same(UnreachableLeader, await FetchAsync(Member(NoLeader), Member(UnreachableLeader)));

    [Fact]
    public async Task Status_fails_if_a_restored_cluster_awaits_a_member_of_another_cluster()
    {
        var restored = CreateStatus(leader: 1, term: 1, MemberRole.Awaited);
        Assert.Same(restored, await FetchAsync(Member(restored), Member(NoLeader with { Id = null })));

        var other = Healthy with { Id = Guid.NewGuid(), Responder = 2 };
        var failure = await Assert.ThrowsAsync<CommandException>(() => FetchAsync(Member(restored), Member(other)));
        Assert.Contains($"member 2 belongs to cluster {other.Id}", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, ClusterHealth.Unavailable, ClusterHealth.Degraded)]
    [InlineData(true, ClusterHealth.Healthy, ClusterHealth.Healthy)]
    [InlineData(false, ClusterHealth.Healthy, ClusterHealth.Unavailable)]
    public void Health_is_unavailable_exactly_if_no_quorum_has_answered(
        bool hasQuorum,
        ClusterHealth reported,
        ClusterHealth expected
    ) => Assert.Equal(expected, HealthCommand.Combine(hasQuorum, Healthy with { Health = reported }).Health);

    [Fact]
    public async Task Status_waits_for_an_election()
    {
        var status = FetchAsync(Member(NoLeader, NoLeader, Healthy));
        await _clock.AdvanceToTimerAsync(PollInterval);
        await _clock.AdvanceToTimerAsync(PollInterval);
        Assert.Same(Healthy, await status);
    }

    [Fact]
    public async Task Status_reports_no_leader_after_the_timeout()
    {
        var status = FetchAsync(Member(NoLeader, NoLeader));
        await _clock.WaitForTimerAsync(PollInterval);
        _clock.Advance(LeaderTimeout);
        Assert.Same(NoLeader, await status);
    }

    [Fact]
    public async Task Status_fails_only_if_no_member_answers()
    {
        Assert.Same(Healthy, await FetchAsync(Down, Member(Healthy)));
        await Assert.ThrowsAsync<OrdoUnavailableException>(() => FetchAsync(Down, Down));

        static Task<ClusterInfo> Down() =>
            Task.FromException<ClusterInfo>(new OrdoUnavailableException("No member is reachable."));
    }

    [Fact]
    public async Task Status_does_not_wait_for_a_frozen_member()
    {
        var status = FetchAsync(() => new TaskCompletionSource<ClusterInfo>().Task, Member(UnreachableLeader));
        await _clock.AdvanceToTimerAsync(TimeSpan.FromMilliseconds(250));
        Assert.Same(UnreachableLeader, await status);
    }

    [Theory]
    [InlineData(MemberRole.Awaited, true)]
    [InlineData(MemberRole.Joining, true)]
    [InlineData(MemberRole.Learner, false)]
    public void Status_warns_while_the_only_voter_awaits_other_members(MemberRole role, bool warns)
    {
        var cluster = Healthy with
        {
            Members = [CreateVoter(2, MemberRole.Leader), CreateVoter(3, role) with { Voter = false }],
        };

        var warnings = string.Concat(ClusterWarnings.Find(cluster));

        Assert.Equal(warns, warnings.Contains("only one voter", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Certificate_of_a_learner_is_checked_without_a_connection()
    {
        var learner = CreateVoter(4, MemberRole.Unreachable) with
        {
            Address = "192.0.2.1:7410",
            Voter = false,
            Learner = true,
            CertificateExpiresAt = DateTimeOffset.UnixEpoch,
        };
        var cluster = Healthy with { Members = [learner], CertificateExpiresAt = DateTimeOffset.MaxValue };

        var warnings = await CertificateCheck.FindWarningsAsync(new(Servers: []), cluster);

        Assert.Contains("member 4 expires", Assert.Single(warnings), StringComparison.Ordinal);
    }

    private Task<ClusterInfo> FetchAsync(params Func<Task<ClusterInfo>>[] members) =>
        ClusterProbe.FetchMostCompleteStatusAsync(members, LeaderTimeout, _clock);

    /// <summary>Creates a member that returns the given responses in order and throws on any further call.</summary>
    private static Func<Task<ClusterInfo>> Member(params ClusterInfo[] answers)
    {
        var remaining = new Queue<ClusterInfo>(answers);
        return () => Task.FromResult(remaining.Dequeue());
    }

    private static ClusterInfo CreateStatus(int? leader, long term, MemberRole roleOfSecondMember) =>
        new()
        {
            Id = Guid.Empty,
            Leader = leader,
            Term = term,
            Responder = 1,
            Health = (leader, roleOfSecondMember) switch
            {
                (null, _) => ClusterHealth.Unavailable,
                (_, MemberRole.Leader) => ClusterHealth.Healthy,
                _ => ClusterHealth.Degraded,
            },
            Members = [CreateVoter(1, MemberRole.Follower), CreateVoter(2, roleOfSecondMember)],
        };

    private static ClusterMember CreateVoter(int id, MemberRole role) =>
        new()
        {
            Id = id,
            Role = role,
            Voter = true,
            Address = "",
        };
}
