using Ordo.Client;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Registry;
using Ordo.Systems.Olympics.Scores;
using Ordo.Testing;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>The test member fails a command after which a checkpoint would not restore the state.</summary>
[Kind(TestKind.RealTime)]
public sealed class ReplicatedStateTests
{
    [Fact]
    public async Task The_registry_and_the_scoreboard_survive_checkpoints()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var member = await OrdoTestMember.StartAsync(
            new OrdoTestOptions { Timeout = TimeSpan.FromMinutes(1) }
        );
        await using var registry = await member
            .Client.GetTopic("registry")
            .JoinAsync<ReplicatedRegistryState>(cancellationToken: cancellation);
        await using var scores = await member
            .Client.GetTopic("scores")
            .JoinAsync<Scoreboard>(cancellationToken: cancellation);
        RegistryChange[] changes =
        [
            new RegistryChange.Heartbeat(new ServerEntry("a:1", ServerTier.FrontEnd, Incarnation: 1, ClockOffset: 0.1)),
            new RegistryChange.AssignClientToFrontEnd("b:2"),
            new RegistryChange.ChangeGroup(new GroupChange.Join(1, 1, "a:1")),
            new RegistryChange.ChangeGroup(new GroupChange.Join(2, 2, "b:2")),
            new RegistryChange.ChangeGroup(
                new GroupChange.CompleteView(1, new Raffle(200, [new(1, 1), new(2, 1)], [1]))
            ),
            new RegistryChange.ChangeGroup(new GroupChange.RecordRaffleWinner(new(1, 1), "Obelix")),
        ];

        foreach (var change in changes)
        {
            await registry.SubmitAsync(change, cancellation);
        }

        var medals = new Dictionary<string, ScoreCell> { ["gold"] = new(1, Time: null) };
        Assert.True(await scores.SubmitAsync(new ScoreChange("Gaul", medals, ScoreChangeKind.Add), cancellation));
        Assert.Equal("Obelix", registry.Read(state => state.Group.Winners.Single()));
    }
}
