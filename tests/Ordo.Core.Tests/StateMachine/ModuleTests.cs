using Ordo.Primitives;
using Ordo.Simulation;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tests that a module can add commands, results, events, reads and a snapshot section without changes to the core of
/// the state machine.
/// </summary>
public sealed class ModuleTests
{
    private static readonly IncrementCounterCommand Increment = new();

    private readonly StateMachineDriver _driver = new(new OrdoState(CounterModule.Modules.WithoutAuditLog()));

    [Fact]
    public void Command_requires_its_feature_level_and_can_be_retried_with_the_same_number()
    {
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        Assert.Equal(CommandStatus.FeatureLevelTooLow, _driver.Apply(Increment, request).Status);
        Assert.Equal(
            (0, OrdoModules.MaxFeatureLevel),
            (_driver.State.GetView<ICounterView>().Value, _driver.State.ClusterFeatureLevel)
        );

        _driver.Apply(new RaiseFeatureLevelCommand(CounterModule.RequiredFeatureLevel));
        _driver.Apply(new RaiseFeatureLevelCommand(1));
        Assert.Equal(CommandResult.Ok(new CounterValue(1)), _driver.Apply(Increment, request));
    }

    [Fact]
    public void State_level_and_stored_payload_survive_a_snapshot()
    {
        var request = new SessionRequestId(_driver.OpenSession(), 1, 1);
        _driver.Apply(new RaiseFeatureLevelCommand(CounterModule.RequiredFeatureLevel));
        var result = _driver.Apply(Increment, request);

        var loaded = new StateMachineDriver(
            SnapshotHelpers.LoadStateFromSnapshot(_driver.State.ToSnapshotBytes(), CounterModule.Modules)
        );
        Assert.Equal(result with { Replay = ReplaySource.Session }, loaded.Apply(Increment, request));
        Assert.Equal(
            (1, CounterModule.RequiredFeatureLevel),
            (loaded.State.GetView<ICounterView>().Value, loaded.State.ClusterFeatureLevel)
        );
        Assert.Equal([new CounterIncremented(1) { Position = 3 }], _driver.Events);
        Assert.Empty(loaded.Events);
    }

    [Fact]
    public void Build_without_the_module_rejects_its_command_and_its_level()
    {
        var origin = new Origin(new MemberId(1), 1, 1);
        Assert.Throws<MalformedCommandException>(() => new OrdoState().Apply(_driver.EncodeCommand(origin, Increment)));

        _driver.Apply(new RaiseFeatureLevelCommand(CounterModule.RequiredFeatureLevel));
        AssertFormatError(
            $"has feature level {CounterModule.RequiredFeatureLevel}",
            _driver.State.ToSnapshotBytes(),
            OrdoModules.Default
        );
    }

    [Fact]
    public void Unknown_section_and_newer_section_version_are_named_in_the_error()
    {
        _driver.Apply(new RaiseFeatureLevelCommand(CounterModule.RequiredFeatureLevel));
        _driver.Apply(Increment);
        var snapshot = _driver.State.ToSnapshotBytes();
        AssertFormatError(
            "a section 'counter' that this version of Ordo does not know",
            snapshot,
            WithModule("other", _ => { })
        );

        snapshot[snapshot.AsSpan().IndexOf("counter"u8) + "counter".Length] = 2;
        AssertFormatError("version 2 of the section 'counter'", snapshot, CounterModule.Modules);
    }

    [Fact]
    public void Duplicate_registrations_fail_at_construction()
    {
        AssertDuplicate("section 'topics'", "topics", _ => { });
        AssertDuplicate("command kind 50", "other", registry =>
            registry.AddCommand(DeleteTopicCommand.Definition, (_, _) => default)
        );
        AssertDuplicate("kind 16", "other", registry =>
            registry.AddResults(new ResultDefinition(kind: 16, (ref _) => null!))
        );
        AssertDuplicate("ITopicsView", "other", registry => registry.AddView(_driver.State.Topics));

        static void AssertDuplicate(string expected, string section, Action<ModuleRegistry> register) =>
            Assert.Contains(
                expected,
                Assert.Throws<InvalidOperationException>(() => WithModule(section, register)).Message,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public void Commands_yield_events_in_order_but_rejections_and_replays_yield_none()
    {
        var publish = new PublishCommand("t", [new(new byte[1]), new(new byte[1])], IdempotencyKey: "k");
        _driver.Apply(publish);
        _driver.Apply(publish);
        _driver.NextIds("a", count: 3);
        _driver.NextIds("missing", create: false);
        _driver.Apply(new DeleteTopicCommand("t"));

        Assert.Equal(
            [
                new TopicCreated("t") { Position = 1 },
                new MessagesPublished("t", FirstOffset: 1, Count: 2) { Position = 1 },
                new IdsIssued("a", Count: 3) { Position = 3 },
                new TopicRemoved("t") { Position = 5 },
            ],
            _driver.Events
        );
    }

    private static ModuleSet WithModule(string section, Action<ModuleRegistry> register) =>
        OrdoModules.Default.With(CounterModule.RequiredFeatureLevel, _ => new EmptyModule(section, register));

    private static void AssertFormatError(string expected, byte[] snapshot, ModuleSet modules) =>
        Assert.Contains(
            expected,
            Assert
                .Throws<SnapshotFormatException>(() => SnapshotHelpers.LoadStateFromSnapshot(snapshot, modules))
                .Message,
            StringComparison.Ordinal
        );

    private sealed class EmptyModule(string section, Action<ModuleRegistry> register) : StateModule
    {
        public override string SectionName => section;

        public override void Register(ModuleRegistry registry) => register(registry);

        public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) { }

        public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context) => false;
    }
}
