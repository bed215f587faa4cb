using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A module that exists only in tests and in the simulator. It holds one counter.</summary>
/// <remarks>
/// The module's command requires the next feature level, and tests of rolling upgrades rely on it. The module is also
/// a minimal example, with a command, a payload, an event, a view and a snapshot section.
/// </remarks>
internal sealed class CounterModule(ModuleServices services) : StateModule, ICounterView
{
    public const int RequiredFeatureLevel = OrdoModules.MaxFeatureLevel + 1;

    private const byte CounterRecordKind = 1;

    private readonly OptionalRow<CounterRow> _counter = new(services.Tracker);

    /// <summary>The state machine's production modules, plus the counter module.</summary>
    public static ModuleSet Modules { get; } =
        OrdoModules.Default.With(RequiredFeatureLevel, services => new CounterModule(services)).WithLimits(SmallLimits);

    /// <summary>
    /// Limits that let a few clients cause the eviction and throttling of sessions, delay expiry, and fill segments.
    /// </summary>
    private static StateLimits SmallLimits =>
        new()
        {
            MaxSessions = 8,
            MaxStoredResponses = 10,
            GuaranteedSessionBytesPerUser = 512,
            SessionIdleAfterMs = 500,
            MaxKeyBucketsExpiredPerCommand = 1,
            MaxTopicsExpiredPerCommand = 1,
            MinSegmentBytes = 100,
        };

    public override string SectionName => "counter";

    public long Value => _counter.Row?.Value ?? 0;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(IncrementCounterCommand.Definition, Increment);
        registry.AddResults(CounterValue.Definition);
        registry.AddView<ICounterView>(this);
    }

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) => parts.Add(_counter.CaptureSnapshot());

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        var value = fields.ReadVarInt64();
        if (kind != CounterRecordKind || !fields.IsFullyConsumed || value <= 0 || Value != 0)
        {
            return false;
        }

        _counter.Set(new CounterRow(value));
        return true;
    }

    private CommandResult Increment(IncrementCounterCommand command, CommandContext context)
    {
        _counter.Set(new CounterRow(Value + 1));
        context.Emit(new CounterIncremented(Value));
        return CommandResult.Ok(new CounterValue(Value));
    }

    private readonly record struct CounterRow(long Value) : IStateRecord
    {
        public Charge Charge => Charge.None;

        public void WriteTo(ByteWriter writer)
        {
            writer.WriteByte(CounterRecordKind);
            writer.WriteVarInt64(Value);
        }
    }
}

internal interface ICounterView
{
    long Value { get; }
}

internal sealed record IncrementCounterCommand : Command
{
    internal static CommandDefinition<IncrementCounterCommand> Definition { get; } =
        new(kind: 255, Permission.Write, static (_, ref _) => new())
        {
            RequiredFeatureLevel = CounterModule.RequiredFeatureLevel,
        };

    public override string? Validate() => null;

    internal override CommandDefinition GetDefinition() => Definition;
}

internal sealed record CounterValue(long Value) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 255, static (ref reader) => new CounterValue(reader.ReadVarInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(Value);
}

internal sealed record CounterIncremented(long Value) : StateEvent;
