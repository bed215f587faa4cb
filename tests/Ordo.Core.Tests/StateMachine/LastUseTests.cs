using static Ordo.StateMachine.Tests.StateMachineDriver;

namespace Ordo.StateMachine.Tests;

public sealed class LastUseTests
{
    private static readonly DateOnly Date = new(2026, 5, 4);

    private static readonly Dictionary<string, (Command Command, bool IsUse)> Commands = new()
    {
        ["ID"] = (new NextIdsCommand("ids"), true),
        ["group of IDs"] = (new NextGroupCommand([new NextIdsCommand("ids"), new NextIdsCommand("ids")]), true),
        ["replayed ID"] = (new NextIdsCommand("ids", IdempotencyKey: "key"), true),
        ["repeated creation"] = (new CreateSequenceCommand("ids"), false),
        ["advance without effect"] = (new AdvanceSequenceCommand("ids", "1"), false),
        ["resume"] = (Resume.After("ids", "9"), true),
        ["number"] = (new IssueNumbersCommand("bills", Date), true),
        ["replayed number"] = (new IssueNumbersCommand("bills", Date, 1, "key"), true),
        ["repeated creation of a register"] = (CreateBills(), false),
        ["advance of a register"] = (new AdvanceSequenceCommand("bills", "B5"), true),
        ["void"] = (new VoidNumberCommand("bills", FormattedNumber: "B1", Reason: "unused"), true),
        ["expiry of keys"] = (new ExpireSequenceKeysCommand("ids"), false),
    };

    private StateMachineDriver _driver = new();

    public static TheoryData<string> CommandNames => [.. Commands.Keys];

    private long CurrentHourMs => _driver.ClusterTimeMs / HourMs * HourMs;

    [Theory]
    [MemberData(nameof(CommandNames))]
    public void Each_kind_of_use_stores_its_hour(string name)
    {
        var (command, isUse) = Commands[name];
        _driver.NextIds("ids", key: "key");
        _driver.Apply(CreateBills());
        _driver.Apply(new IssueNumbersCommand("bills", Date, 1, "key"));
        var createdAtMs = CurrentHourMs;
        _driver.ClusterTimeMs += DayMs;

        Assert.Equal(CommandStatus.Ok, _driver.Apply(command).Status);

        Assert.Equal(isUse ? CurrentHourMs : createdAtMs, FindLastUseMs(command.TargetName));
    }

    [Fact]
    public void Sequence_from_level_1_counts_as_used_when_the_level_rose()
    {
        _driver = new(OrdoState.CreateInitial(TestModules.Unaudited, FeatureLevel.Initial, ""));
        _driver.NextIds();
        Assert.Null(FindLastUseMs("a"));
        _driver.ClusterTimeMs += 400 * DayMs;
        var roseAtMs = CurrentHourMs;

        _driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.Second));
        _driver.ClusterTimeMs += DayMs;
        _driver.Apply(new RaiseFeatureLevelCommand(FeatureLevel.Second));

        Assert.Equal(roseAtMs, FindLastUseMs("a"));
    }

    [Fact]
    public void Restore_counts_as_a_use_although_the_cluster_time_is_that_of_the_backup()
    {
        _driver.NextIds();
        var restoredAtMs = CurrentHourMs + (400 * DayMs);

        _driver.State.PrepareForRestoredCluster([1], restoredAtMs);

        Assert.Equal(restoredAtMs, FindLastUseMs("a"));
    }

    [Fact]
    public void Later_clock_counts_and_the_next_use_corrects_a_fast_one()
    {
        _driver.WallClockMs = CurrentHourMs + DayMs;
        _driver.NextIds();
        Assert.Equal(_driver.WallClockMs, FindLastUseMs("a"));

        _driver.WallClockMs = CurrentHourMs - DayMs;
        _driver.NextIds();
        Assert.Equal(CurrentHourMs, FindLastUseMs("a"));
    }

    [Fact]
    public void Conditional_deletion_keeps_a_sequence_that_was_used_or_created_meanwhile()
    {
        _driver.NextIds();
        var listed = new DeleteSequenceCommand("a", ExpectedLastUseMs: CurrentHourMs);
        var purgeOfDeleted = new DeleteSequenceCommand("a", Purge: true, ExpectedLastUseMs: 0);
        _driver.ClusterTimeMs += HourMs;
        _driver.NextIds();

        Assert.Equal(CommandStatus.SequenceUsedMeanwhile, _driver.Apply(listed).Status);
        Assert.Equal(CommandStatus.SequenceUsedMeanwhile, _driver.Apply(purgeOfDeleted).Status);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(listed with { ExpectedLastUseMs = CurrentHourMs }).Status);
        Assert.Equal(new DeletedSequence(NextId: 3), _driver.NextIds(create: false).Payload);
        Assert.Equal(CommandStatus.Ok, _driver.Apply(purgeOfDeleted).Status);
        Assert.Null(_driver.State.Sequences.FindDeleted("a"));
    }

    [Theory]
    [InlineData("", "bd")]
    [InlineData("b", "d")]
    [InlineData("c", "d")]
    [InlineData("d", "")]
    public void Deleted_names_are_listed_after_any_name(string after, string expected)
    {
        foreach (var name in (string[])["d", "b"])
        {
            _driver.NextIds(name);
            _driver.Apply(new DeleteSequenceCommand(name));
        }

        Assert.Equal(expected, string.Concat(_driver.State.Sequences.EnumerateDeletedNames(after)));
    }

    private static CreateRegisterCommand CreateBills() => new("bills", "B{id}", new PeriodRule(PeriodKind.None));

    private long? FindLastUseMs(string name) => _driver.State.Reload().Sequences.FindLastUseMs(name);
}
