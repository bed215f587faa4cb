using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>Checks that an administrative command leaves an audit record if it changes any byte of the state.</summary>
/// <remarks>
/// The comparison uses neither a hash nor what the command says about itself. It leaves out the count of applied
/// commands and the client sessions, which also change if a command has no effect.
/// </remarks>
internal sealed class UnrecordedChangeChecker
{
    /// <summary>The state that is about to apply an administrative command, or null.</summary>
    private OrdoState? _state;
    private byte[] _before = [];

    /// <summary>
    /// Adds a module that lets the checker see a state after its expired records are removed, and before the command
    /// runs. An expiry would otherwise look like an effect of the command.
    /// </summary>
    public ModuleSet AddProbe(ModuleSet modules) => modules.With(modules.MaxFeatureLevel, _ => new Probe(this));

    /// <param name="state">A state with the modules from <see cref="AddProbe"/>.</param>
    public void OnCommandApplying(Command command, OrdoState state) =>
        _state = IsAdministrative(command) ? state : null;

    public void OnCommandApplied(CommandExecution execution, long addedRecordCount)
    {
        if (_state is not null && addedRecordCount == 0 && !Encode(_state).AsSpan().SequenceEqual(_before))
        {
            throw new InvariantViolationException(
                nameof(UnrecordedChangeChecker),
                $"{execution.Envelope.Command} returned {execution.Result.Status} at position {execution.Position}, "
                    + "and changed the state without an audit record"
            );
        }

        _state = null;
    }

    private static bool IsAdministrative(Command command) =>
        command switch
        {
            // Members send these on their own.
            SetBudgetsCommand or RaiseFeatureLevelCommand => false,
            ChangeConfigurationCommand or ExpireLeaseCommand => false,
            WithdrawLockClaimCommand or SweepLocksCommand or SweepTreeCommand => false,
            CreateSequenceCommand or CreateRegisterCommand or CreateTopicCommand or VoidNumberCommand => true,
            MoveConsumerCommand or DeleteConsumerCommand or ReplayDeadLettersCommand => true,
            _ => command.RequiredPermission == Permission.Admin,
        };

    private static byte[] Encode(OrdoState state)
    {
        var bytes = new ByteWriter();
        var writer = new StateSnapshotWriter(bytes.WriteBytes);
        List<ISnapshotPart> parts = [];
        foreach (var module in state.Registry.Modules.Where(module => module is not (CoreModule or SessionTable)))
        {
            module.CaptureSnapshot(parts);
        }

        parts.ForEach(part => part.WriteTo(writer));
        writer.Complete();
        return bytes.ToArray();
    }

    /// <summary>
    /// The last module of a state, so all others have removed their expired records before it is called.
    /// </summary>
    private sealed class Probe(UnrecordedChangeChecker checker) : StateModule
    {
        public override string SectionName => "probe";

        public override void RemoveExpired(CommandContext context)
        {
            if (checker._state is { } state)
            {
                checker._before = Encode(state);
            }
        }

        public override void Register(ModuleRegistry registry) { }

        public override void CaptureSnapshot(ICollection<ISnapshotPart> parts) { }

        public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context) => false;
    }
}
