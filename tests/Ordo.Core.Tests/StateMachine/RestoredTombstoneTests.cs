namespace Ordo.StateMachine.Tests;

/// <summary>From feature level 2, a deleted sequence keeps its last ID through a restore as a floor.</summary>
public sealed class RestoredTombstoneTests
{
    private const CommandStatus MustBeNamed = CommandStatus.DeletedSequenceMustBeNamed;

    private readonly ReloadingDriver _driver = new();

    public RestoredTombstoneTests() => _driver.Require(new NextIdsCommand("event", 10));

    [Theory]
    [InlineData("3", 11)]
    [InlineData("25", 26)]
    public void Name_can_continue_after_the_higher_ID_once_a_resume_has_named_it(string used, long nextId)
    {
        _driver.Require(new DeleteSequenceCommand("event"));
        _driver.BackUpAndRestore();
        _driver.BackUpAndRestore();
        _driver.Require(new ResumeNewNamesCommand());
        _driver.Require(new CreateSequenceCommand("event", StartId: 1000), MustBeNamed);
        _driver.Require(Resume.Omitted("event", skip: 5), MustBeNamed);
        _driver.Require(Resume.After("event", used, "INV-1"), CommandStatus.InvalidNumber);

        _driver.Require(Resume.After("event", used));

        Assert.Equal(new ResumeOutcome(HasChanged: false), _driver.Require(Resume.After("event", "1")));
        Assert.Equal(
            new DeletedSequence(nextId),
            _driver.Require(new CreateSequenceCommand("event", nextId - 1), CommandStatus.SequenceDeleted)
        );
        _driver.Require(new CreateSequenceCommand("event", nextId));
        Assert.Equal($"{nextId}", _driver.Next("event"));
    }

    [Fact]
    public void Sequence_that_is_deleted_while_suspended_keeps_its_floor_and_an_earlier_batch_only_raises_it()
    {
        _driver.BackUpAndRestore();
        _driver.Require(new DeleteSequenceCommand("event"));
        Assert.Equal(10, _driver.State.Sequences.FindLastIdOfDeleted("event"));

        _driver.Require(Resume.EarlierBatch("event", "40"));
        _driver.Require(new NextIdsCommand("event"), MustBeNamed);
        _driver.Require(Resume.Unused("event"));

        Assert.Equal(
            new DeletedSequence(41),
            _driver.Require(new NextIdsCommand("event"), CommandStatus.SequenceDeleted)
        );
    }

    [Fact]
    public void Name_that_was_restored_at_level_1_has_no_floor_at_either_level()
    {
        var driver = new StateMachineDriver(OrdoState.CreateInitial(TestModules.Unaudited, FeatureLevel.Initial, ""));
        driver.Apply(new NextIdsCommand("event", 10));
        driver.Apply(new DeleteSequenceCommand("event"));
        Assert.Equal(new DeletedSequence(NextId: 11), driver.Apply(Resume.After("event", "12")).Payload);

        driver.State.PrepareForRestoredCluster([1], nowMs: 0);
        driver = driver.Restart();
        driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.Second));

        Assert.Equal(new DeletedSequence(NextId: null), driver.Apply(Resume.After("event", "12")).Payload);
    }

    [Fact]
    public void Awaited_exports_outlast_another_restore_and_end_with_the_suspension()
    {
        _driver.BackUpAndRestore();
        RestoredSequences.AwaitExports(_driver.State, ["a"]);
        _driver.BackUpAndRestore();
        RestoredSequences.AwaitExports(_driver.State, ["b", "a"]);
        _driver.Require(Resume.After("event", "12"));
        Assert.Equal(["a", "b"], _driver.State.Sequences.AwaitedExports);

        _driver.Require(new ResumeNewNamesCommand());

        Assert.Empty(_driver.State.Sequences.AwaitedExports);
    }
}
