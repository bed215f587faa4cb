using Ordo.Cli.Commands;
using Ordo.Cli.Tests.Api;

namespace Ordo.Cli.Tests.Commands;

/// <summary>Whose word <c>ordo cluster status</c> takes.</summary>
public sealed class ClusterCommandTests
{
    private static readonly string WithoutLeader = ScriptedServer.Answer(
        200,
        """{"leader":null,"term":0,"members":[{"role":"follower"},{"role":"unreachable"}]}"""
    );
    private static readonly string JustStarted = ScriptedServer.Answer(
        200,
        """{"leader":2,"term":2,"members":[{"role":"follower"},{"role":"unreachable"}]}"""
    );
    private static readonly string WithLeader = ScriptedServer.Answer(
        200,
        """{"leader":2,"term":3,"members":[{"role":"follower"},{"role":"leader"}]}"""
    );

    [Fact]
    public void A_member_that_misses_others_is_not_the_last_to_be_asked()
    {
        using var lost = new ScriptedServer(WithoutLeader);
        using var restarted = new ScriptedServer(JustStarted);
        using var other = new ScriptedServer(WithLeader);
        using var notAsked = new ScriptedServer(WithLeader);
        var cluster = ClusterCommand.Ask(
            [lost.Server, restarted.Server, other.Server, notAsked.Server],
            TimeSpan.FromMinutes(1)
        );
        Assert.Equal(3, cluster.GetProperty("term").GetInt32());
    }

    [Fact]
    public void When_all_miss_somebody_who_misses_fewest_is_believed()
    {
        using var lost = new ScriptedServer(WithoutLeader);
        using var one = new ScriptedServer(JustStarted);
        Assert.Equal(
            2,
            ClusterCommand.Ask([lost.Server, one.Server], TimeSpan.FromMinutes(1)).GetProperty("term").GetInt32()
        );
    }

    [Fact]
    public void An_election_is_waited_for()
    {
        using var only = new ScriptedServer(WithoutLeader, WithoutLeader, WithLeader);
        Assert.Equal(3, ClusterCommand.Ask([only.Server], TimeSpan.FromMinutes(1)).GetProperty("term").GetInt32());
    }

    [Fact]
    public void That_there_is_none_is_told_in_the_end()
    {
        using var only = new ScriptedServer(WithoutLeader);
        Assert.Equal(0, ClusterCommand.Ask([only.Server], TimeSpan.Zero).GetProperty("term").GetInt32());
    }
}
