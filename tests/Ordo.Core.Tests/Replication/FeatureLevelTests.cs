using Ordo.Primitives;
using Ordo.Replication.Wire;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests when the feature level rises. Members 1 and 2 are voters, and member 3 is a standby.</summary>
public sealed class FeatureLevelTests
{
    private const int OldLevel = OrdoModules.MaxFeatureLevel;
    private const int NewLevel = CounterModule.RequiredFeatureLevel;

    private static readonly MemberId[] Members = [new(1), new(2), new(3)];
    private static readonly MemberId Standby = Members[2];

    private readonly ThreeMemberCluster _cluster = new(voterCount: 2);

    [Fact]
    public void Level_rises_without_a_request_after_the_last_upgrade_and_survives_a_restart()
    {
        Array.ForEach(Members, Upgrade);

        Assert.All(Members, member => Assert.Equal(NewLevel, _cluster[member].State.ClusterFeatureLevel));
        Assert.Null(_cluster[Members[0]].GetInfo().FeatureLevelObstacle);
        _cluster.KillMemberWithPowerLoss(Standby);
        _cluster.StartMember(Standby);
        Assert.Equal(NewLevel, _cluster[Standby].State.ClusterFeatureLevel);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void Old_member_holds_back_the_level_and_only_the_commands_that_need_it(int old)
    {
        Array.ForEach([.. Members.Where(member => member.Value != old)], Upgrade);

        AssertLevelWaits($"member {old}, which supports only level {OldLevel}");
        Assert.Equal(CommandStatus.Ok, _cluster.Execute(Members[0], new NextIdsCommand("orders")).Status);

        Upgrade(new MemberId(old));
        Assert.Equal(1, _cluster.Execute(Members[0], new IncrementCounterCommand()).GetPayload<CounterValue>().Value);
    }

    [Fact]
    public void Upgraded_member_that_is_down_holds_back_the_level_because_it_may_be_downgraded()
    {
        Upgrade(Standby);
        Upgrade(Members[0]);
        _cluster.IsolatedMemberIds.Add(Standby);
        _cluster.RunFor(3000);

        Upgrade(Members[1]);

        AssertLevelWaits("member 3, which is not connected");
    }

    [Fact]
    public void Replaced_member_holds_back_the_level_until_it_is_removed()
    {
        _cluster.IsolatedMemberIds.Add(Standby);
        _cluster.RunFor(3000);
        Assert.Null(_cluster.ChangeMembership(new MembershipChange.ReplaceMember(Standby.Value)));
        Upgrade(Members[0]);
        Upgrade(Members[1]);
        AssertLevelWaits("member 3, which is not connected");

        Assert.Null(_cluster.ChangeMembership(new MembershipChange.RemoveMember(Standby.Value)));

        _cluster.RunUntil(() => _cluster[Members[0]].State.ClusterFeatureLevel == NewLevel);
    }

    [Fact]
    public void Restored_cluster_starts_at_the_highest_level()
    {
        var state = new OrdoState(OrdoModules.Default, FeatureLevel.Initial);

        ClusterRestore.PrepareNewCluster(state, Members[0], [2, 3], isSecure: false, DateTimeOffset.UnixEpoch);

        Assert.Equal(OrdoModules.MaxFeatureLevel, state.ClusterFeatureLevel);
    }

    [Theory]
    [InlineData(FeatureLevel.Initial, true)]
    [InlineData(OrdoModules.MaxFeatureLevel, true)]
    [InlineData(OrdoModules.MaxFeatureLevel + 1, false)]
    public void Directory_stores_the_initial_level_and_is_refused_by_a_build_without_it(int level, bool isReadable)
    {
        var configuration = _cluster.Configuration with { InitialFeatureLevel = level, AdminTokenHash = new('a', 64) };
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteDirectoryIdentity(writer, new(Members[0], Guid.NewGuid(), configuration));

        var read = ClusterConfigurationCodec.TryReadDirectoryIdentity(writer.WrittenSpan);

        Assert.Equal(isReadable ? configuration : null, read?.Configuration);
    }

    private void AssertLevelWaits(string obstacle)
    {
        var increment = _cluster.SubmitCommand(Members[0], new IncrementCounterCommand());
        _cluster.RunUntil(() => increment.Failure is not null || increment.Result is not null);

        Assert.Equal(FailureKind.Unavailable, increment.Failure?.Kind);
        Assert.Contains(obstacle, increment.Failure?.Reason, StringComparison.Ordinal);
        Assert.Contains(obstacle, _cluster[Members[0]].GetInfo().FeatureLevelObstacle, StringComparison.Ordinal);
        Assert.All(Members, member => Assert.Equal(OldLevel, _cluster[member].State.ClusterFeatureLevel));
    }

    /// <summary>Restarts a member with the new level, exchanges all handshakes, and lets the cluster settle.</summary>
    private void Upgrade(MemberId upgraded)
    {
        _cluster.KillMemberWithPowerLoss(upgraded);
        _cluster.MaxFeatureLevelByMember[upgraded] = NewLevel;
        _cluster.StartMember(upgraded);
        foreach (var from in _cluster.Configuration.Members)
        {
            var level = _cluster.MaxFeatureLevelByMember.GetValueOrDefault(from.Id, OldLevel);
            foreach (var to in Members.Where(member => member != from.Id))
            {
                var handshake = new Handshake(from.Id, to, from.DirectoryId, _cluster.Configuration);
                _cluster.EnqueueInput(to, new HandshakeReceivedInput(handshake with { MaxFeatureLevel = level }));
            }
        }

        _cluster.RunFor(3000);
    }
}
