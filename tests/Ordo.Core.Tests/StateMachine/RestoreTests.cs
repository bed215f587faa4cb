namespace Ordo.StateMachine.Tests;

/// <summary>
/// A state that begins again as another cluster's: nothing that was given since the backup may be given once more.
/// </summary>
public sealed class RestoreTests
{
    private const long Now = 1_800_000_000_000;

    private readonly Driver _driver = new();

    public RestoreTests()
    {
        _driver.Apply(new RaiseLevelCommand(FeatureLevel.Topics));
        _driver.Next("a", 10);
        _driver.Next("b", key: "k");
        _driver.Apply(new CreateSequenceCommand("tens", 10, 10));
    }

    [Fact]
    public void No_sequence_gives_ids_before_somebody_has_said_from_where_on()
    {
        var restored = Restore();
        var refused = restored.Next("a");
        Assert.Equal((CommandStatus.Restored, 11), (refused.Status, refused.First));
        Assert.Equal(CommandStatus.Restored, restored.Next("new since the backup".Replace(' ', '.')).Status);
        Assert.Equal(1, restored.Next("b", key: "k").First); // What the backup knows is answered again.

        Assert.Equal(CommandStatus.Ok, restored.Apply(new ReleaseCommand("a", Above: 500)).Status);
        Assert.Equal(501, restored.Next("a").First);
        restored.Apply(new ReleaseCommand("a", Above: 500)); // Saying it twice skips nothing,
        restored.Apply(new ReleaseCommand("a", Advance: 500));
        Assert.Equal(502, restored.Next("a").First);
        restored.Apply(new ReleaseCommand("a", Above: 900)); // and saying it better counts.
        Assert.Equal(901, restored.Next("a").First);
        Assert.Equal(CommandStatus.Restored, restored.Next("b").Status);
    }

    [Theory]
    [InlineData(0, 0, 10)]
    [InlineData(10, 0, 20)]
    [InlineData(11, 0, 30)]
    [InlineData(0, 5, 60)]
    public void Ids_stay_in_their_steps(long above, long advance, long next)
    {
        var restored = Restore();
        restored.Apply(new ReleaseCommand("tens", above, advance));
        Assert.Equal(next, restored.Next("tens").First);
    }

    [Fact]
    public void A_sequence_that_the_backup_does_not_know_begins_where_it_is_told()
    {
        var restored = Restore();
        restored.Apply(new ReleaseCommand("c", Above: 70));
        Assert.Equal(71, restored.Next("c").First);
    }

    [Fact]
    public void All_are_released_at_once_but_those_that_go_on_already()
    {
        var restored = Restore();
        restored.Apply(new ReleaseCommand("a"));
        restored.Apply(new ReleaseCommand("", Advance: 100));
        Assert.Equal((11, 102), (restored.Next("a").First, restored.Next("b").First));

        // Of a name that the backup does not know nobody has said how many ids it has given.
        Assert.Equal(CommandStatus.Restored, restored.Next("c").Status);
        restored.Apply(new ReleaseCommand(""));
        Assert.Equal(1, restored.Next("c").First);
        Assert.Empty(restored.State.Sequences.ListFences());
    }

    [Fact]
    public void One_that_cannot_go_on_keeps_all_waiting()
    {
        var restored = Restore();
        Assert.Equal(
            CommandStatus.Exhausted,
            restored.Apply(new ReleaseCommand("", Advance: long.MaxValue / 10)).Status
        );
        Assert.Equal(CommandStatus.Exhausted, restored.Apply(new ReleaseCommand("a", Above: long.MaxValue)).Status);
        Assert.Equal(CommandStatus.Restored, restored.Next("a").Status);
    }

    /// <summary>
    /// Whatever was given since the backup, to whom the backup knows or not: with the last ids in use nothing is given
    /// twice.
    /// </summary>
    [Fact]
    public void No_id_is_given_twice_whatever_the_backup_has_missed()
    {
        for (var seed = 1; seed <= 200; seed++)
        {
            var random = new Random(seed);
            var driver = new Driver();
            var given = new Dictionary<string, long>();
            Take(driver, random.Next(20));
            var backup = driver.State.Image();
            Take(driver, random.Next(20));
            var state = Images.Restore(backup);
            state.BeginAnew([1, 2, 3], Now);
            var restored = new Driver(state);
            foreach (var (name, last) in given.ToList())
            {
                Assert.Equal(CommandStatus.Restored, restored.Next(name).Status);
                restored.Apply(new ReleaseCommand(name, last));
                Assert.True(restored.Next(name).First > last, $"{name} gives an id twice, seed {seed}.");
            }

            void Take(Driver from, int times)
            {
                for (; times > 0; times--)
                {
                    var name = $"s{random.Next(5)}";
                    given[name] = from.Next(name, random.Next(1, 4)).Last;
                }
            }
        }
    }

    [Theory]
    [InlineData(30, CommandStatus.Removed, 31)]
    [InlineData(40, CommandStatus.Ok, 41)]
    public void A_removed_name_returns_only_if_its_last_ID_is_newer_than_the_removal(
        long last,
        CommandStatus status,
        long next
    )
    {
        _driver.Next("gone", 30);
        _driver.Apply(new RemoveSequenceCommand("gone"));
        var restored = Restore();
        restored.Apply(new ReleaseCommand("gone", last));
        var result = new Driver(Images.Restore(restored.State.Image())).Next("gone");
        Assert.Equal((status, next), (result.Status, result.First));
    }

    [Fact]
    public void A_refusal_that_a_session_keeps_is_in_snapshots()
    {
        var restored = Restore();
        Assert.Equal(
            CommandStatus.Restored,
            restored.Apply(new NextCommand("a"), new SessionPlace(restored.OpenSession(), 1, 1)).Status
        );
        Assert.Equal(restored.State.Hash, Images.Restore(restored.State.Image()).Hash);
    }

    [Fact]
    public void What_waits_is_in_snapshots()
    {
        var restored = Restore();
        restored.Apply(new ReleaseCommand("b"));
        restored.Apply(new ReleaseCommand("a"));
        var loaded = Images.Restore(restored.State.Image());
        Assert.Equal(restored.State.Hash, loaded.Hash);
        Assert.Equal(CommandStatus.Restored, new Driver(loaded).Next("tens").Status);
    }

    [Fact]
    public void Sessions_end_positions_go_far_on_and_topics_are_others()
    {
        var session = _driver.OpenSession();
        _driver.Apply(new SetTopicCommand("news", default));
        var (position, id) = (_driver.State.Position, _driver.State.Topics.Find("news")!.Id);
        var restored = Restore();
        Assert.True(restored.State.Position > position + (1UL << 50));
        Assert.Equal(
            CommandStatus.SessionUnknown,
            restored.Apply(new NextCommand("a"), new SessionPlace(session, 1, 1)).Status
        );
        Assert.NotEqual(id, restored.State.Topics.Find("news")!.Id);
    }

    private Driver Restore()
    {
        var state = Images.Restore(_driver.State.Image());
        state.BeginAnew([1, 2, 3], Now);
        state.Capture().Verify();
        return new Driver(state);
    }
}
