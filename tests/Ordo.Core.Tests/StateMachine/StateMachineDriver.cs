using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>
/// Applies commands to a state as a member would. It gives each command a proposing member, a command number and a
/// time, and asserts that the state machine does not drop the command.
/// </summary>
internal sealed class StateMachineDriver(OrdoState state)
{
    public const long HourMs = 60 * 60 * 1000;
    public const long DayMs = 24 * HourMs;

    private readonly ByteWriter _encodeBuffer = new();
    private ulong _lastCommandNumber = state.GetLastAppliedCommandId(new MemberId(1)).Number;

    public StateMachineDriver()
        : this(new OrdoState(TestModules.Unaudited)) { }

    public StateMachineDriver(StateLimits limits)
        : this(new OrdoState(TestModules.Unaudited.WithLimits(limits))) { }

    public OrdoState State { get; } = state;

    /// <summary>The events of all commands so far.</summary>
    public List<StateEvent> Events { get; } = [];

    /// <summary>The cluster time that the driver attaches to each command, in Unix milliseconds.</summary>
    public long ClusterTimeMs { get; set; } = state.ClusterTimeMs == 0 ? 1_700_000_000_000 : state.ClusterTimeMs;

    /// <summary>The wall-clock time of the member that receives the commands, in Unix milliseconds.</summary>
    public long WallClockMs { get; set; } = 1000;

    /// <summary>The sender of the commands.</summary>
    public Principal SenderPrincipal { get; set; } = Principal.System;

    public void SetBudget(long bytes) =>
        Assert.Equal(CommandStatus.Ok, ApplyAs(Principal.System, new SetBudgetsCommand(bytes)).Status);

    public void SetDiskBudget(long bytes) =>
        Assert.Equal(
            CommandStatus.Ok,
            ApplyAs(Principal.System, new SetBudgetsCommand(State.Quotas.Memory.Bytes, bytes)).Status
        );

    public void CloseAndTrim(string name, string period)
    {
        Apply(new ClosePeriodCommand(name, period));
        Assert.Equal(CommandStatus.Ok, Apply(new TrimRegisterCommand(name, period)).Status);
    }

    /// <summary>
    /// Sets the smallest budget in which data of one kind has <paramref name="freeBytes"/> bytes left.
    /// </summary>
    public void LimitFreeBytes(QuotaResource resource, long freeBytes)
    {
        var limit = State.Quotas.Memory.UsedBytes + freeBytes;
        SetBudget((long)Math.Ceiling(limit * 100.0 / Budget.GetLimitPercent(resource)));
    }

    /// <summary>Applies one command with <paramref name="principal"/> as its sender.</summary>
    public CommandResult ApplyAs(Principal principal, Command command, SessionRequestId? sessionRequestId = null)
    {
        var previous = SenderPrincipal;
        SenderPrincipal = principal;
        var result = Apply(command, sessionRequestId);
        SenderPrincipal = previous;
        return result;
    }

    /// <summary>Creates or updates a user, and returns it.</summary>
    public AccessUser CreateOrUpdateUserWithPermission(
        string name,
        Permission permission,
        string prefix = "",
        int? quotaPercent = null
    )
    {
        AccessRule[] rules = [new(permission, prefix)];
        Command command = State.AccessControl.Users.Any(user => user.Name == name)
            ? new UpdateUserCommand(name, TokenHash: default, rules, quotaPercent)
            : new CreateUserCommand(name, TokenHash: default, rules, quotaPercent);
        Assert.Equal(CommandStatus.Ok, Apply(command).Status);
        return State.AccessControl.Users.Single(user => user.Name == name);
    }

    public void RevokeUser(string name) => Assert.Equal(CommandStatus.Ok, Apply(new DeleteUserCommand(name)).Status);

    public CommandResult Apply(Command command, SessionRequestId? sessionRequestId = null)
    {
        var applied = State.Apply(
            EncodeCommand(new Origin(new MemberId(1), 1, ++_lastCommandNumber), command, sessionRequestId),
            Events
        );
        Assert.Equal(ApplyOutcome.Applied, applied.Outcome);
        return applied.Result;
    }

    public ApplyOutcome ApplyNextIdsFromOrigin(Origin origin) =>
        State.Apply(EncodeCommand(origin, new NextIdsCommand("a"))).Outcome;

    public byte[] EncodeCommand(Origin origin, Command command, SessionRequestId? sessionRequestId = null)
    {
        _encodeBuffer.Clear();
        CommandCodec.Encode(
            _encodeBuffer,
            origin,
            ClusterTimeMs,
            sessionRequestId,
            command,
            WallClockMs,
            SenderPrincipal
        );
        return _encodeBuffer.ToArray();
    }

    /// <summary>Returns a driver for a copy of the state that is loaded from a snapshot.</summary>
    public StateMachineDriver Restart() => new(State.Reload());

    public ulong OpenSession() => Apply(new CreateSessionCommand()).SessionId;

    public CommandResult NextIds(string name = "a", int count = 1, bool create = true, string? key = null) =>
        Apply(new NextIdsCommand(name, count, create, key));

    public SequenceState GetSequence(string name = "a") => State.Sequences.TryGet(name, out var info) ? info : default;
}

/// <summary>Keeps the audit log out of the tests that count the usage, history or events of other modules.</summary>
internal static class TestModules
{
    public static ModuleSet Unaudited { get; } = OrdoModules.Default.WithoutAuditLog();

    public static ModuleSet WithoutAuditLog(this ModuleSet modules) =>
        new ModuleSet(modules.MaxFeatureLevel, services =>
            [.. modules.CreateModules(services).Where(module => module is not AuditModule)]
        ).WithLimits(modules.Limits);
}

/// <summary>Converts states to and from snapshots that are held in a single byte array.</summary>
internal static class SnapshotHelpers
{
    /// <summary>Loads a new state from a snapshot, and attaches a copy of the history as its store.</summary>
    public static OrdoState Reload(this OrdoState state)
    {
        var loaded = LoadStateFromSnapshot(state.ToSnapshotBytes(), state.Modules);
        loaded.History.AttachStore(state.CopyHistory((_, _) => true));
        return loaded;
    }

    /// <summary>Moves the history to a new store, without the deleted items.</summary>
    public static void CompactHistory(this OrdoState state)
    {
        var retention = state.FreezeHistory().Retention;
        state.ReplaceHistory(
            state.CopyHistory((table, item) => retention.IsRetained(table, item.Key.Scope, item.Stamp))
        );
    }

    /// <summary>Releases all tails, as if a store now contained them.</summary>
    public static void ReplaceHistory(this OrdoState state, IHistoryReader store)
    {
        foreach (var tail in state.FreezeHistory().Tails)
        {
            tail.MarkStored();
        }

        state.History.AttachStore(store);
        state.History.ReleaseStoredTails();
    }

    public static MemoryHistory CopyHistory(this OrdoState state, Func<HistoryTable, HistoryItem, bool> filter)
    {
        var copy = new MemoryHistory();
        foreach (var table in Enum.GetValues<HistoryTable>())
        {
            foreach (var item in state.History.Reader.ReadAll(table).Where(item => filter(table, item)))
            {
                copy.Add(table, item);
            }
        }

        return copy;
    }

    public static byte[] ToSnapshotBytes(this OrdoState state) => state.CreateSnapshot().ToBytes();

    public static byte[] ToBytes(this StateSnapshot snapshot)
    {
        var writer = new ByteWriter();
        snapshot.WriteTo(writer.WriteBytes);
        return writer.ToArray();
    }

    public static OrdoState LoadStateFromSnapshot(byte[] snapshot, ModuleSet? modules = null)
    {
        var loader = new StateSnapshotLoader(modules ?? TestModules.Unaudited);
        loader.LoadChunk(snapshot);
        return loader.Complete();
    }
}

internal static class StateInspectionExtensions
{
    /// <summary>
    /// Computes a hash with which a test can check that a rejected command changed no data. The hash excludes the
    /// fields that every command changes: the command count, the cluster time, the result hash and the last command of
    /// member 1.
    /// </summary>
    public static ulong ComputeHashExcludingApplyProgress(this OrdoState state)
    {
        var progressHash = new RecordTracker();
        progressHash.Add(
            new ApplyProgressRow(state.Position, state.ClusterTimeMs, state.Hash.ResultChainHash, state.AppliedVolume)
        );
        var (incarnation, number) = state.GetLastAppliedCommandId(new MemberId(1));
        if (number > 0)
        {
            progressHash.Add(new LastAppliedCommandRow(new MemberId(1), incarnation, number));
        }

        return state.Hash.ContentHash - progressHash.ContentHash;
    }

    /// <summary>Looks up the result that a session has stored for a request number.</summary>
    public static bool TryGetStoredSessionResult(
        this OrdoState state,
        ulong sessionRequestId,
        ulong number,
        out CommandResult result
    )
    {
        var found = ((SessionTable)state.Sessions).TryFindResponse(
            sessionRequestId,
            number,
            new CommandContext(state.Position, state.ClusterTimeMs),
            out var response
        );
        result = found ? response.ReadResult(state.Registry.Results) : default;
        return found;
    }
}

/// <summary>
/// Provides shortcuts for reading the payload of a command result. Each shortcut throws if the payload has a different
/// type.
/// </summary>
internal static class ResultExtensions
{
    extension(CommandResult result)
    {
        public IssuedIds Ids => result.GetPayload<IssuedIds>();

        public PublishedOffsets Offsets => result.GetPayload<PublishedOffsets>();

        public SequenceSettings Settings => result.GetPayload<SequenceSettings>();

        public ulong SessionId => result.GetPayload<OpenedSession>().SessionId;

        public QuotaResource ExhaustedResource => result.GetPayload<ExceededQuota>().Resource;

        public QuotaScope ExhaustedScope => result.GetPayload<ExceededQuota>().Scope;
    }
}
