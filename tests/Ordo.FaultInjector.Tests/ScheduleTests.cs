namespace Ordo.FaultInjector.Tests;

public sealed class ScheduleTests
{
    [Fact]
    public void Seed_determines_the_actions_and_their_seeds()
    {
        Assert.Equal(GetActions(seed: 1), GetActions(seed: 1));
        Assert.NotEqual(GetActions(seed: 1), GetActions(seed: 2));
    }

    [Fact]
    public void Short_run_has_every_action() =>
        Assert.Empty(Schedule.ActionNames.Except(GetActions(TestSeed.Get()).Select(planned => planned.Action.Name)));

    private static List<PlannedAction> GetActions(int seed) =>
        [
            .. Schedule
                .Generate(seed, Backend.Etcd, only: [], upgradeFirst: false)
                .Take(16)
                .SelectMany(round => round.Faults.Append(round.Operation))
                .OfType<PlannedAction>(),
        ];
}
