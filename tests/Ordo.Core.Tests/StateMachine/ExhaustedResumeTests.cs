namespace Ordo.StateMachine.Tests;

/// <summary>A sequence can issue its final ID after a backup.</summary>
public sealed class ExhaustedResumeTests
{
    [Theory]
    [InlineData(false, CommandStatus.SequenceExhausted, CommandStatus.SequenceSuspended)]
    [InlineData(true, CommandStatus.Ok, CommandStatus.SequenceExhausted)]
    public void Resume_accepts_the_final_ID_from_level_2(bool isRaised, CommandStatus resume, CommandStatus next)
    {
        var driver = new StateMachineDriver(OrdoState.CreateInitial(TestModules.Unaudited, FeatureLevel.Initial, ""));
        driver.Apply(new CreateSequenceCommand("max", StartId: long.MaxValue - 11, Step: 5));
        driver.State.PrepareForRestoredCluster([1], nowMs: 0);
        driver = driver.Restart();
        if (isRaised)
        {
            driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.Second));
        }

        Assert.Equal(resume, driver.Apply(Resume.After("max", $"{long.MaxValue - 1}")).Status);
        Assert.Equal(next, driver.Restart().Apply(new NextIdsCommand("max")).Status);
    }
}
