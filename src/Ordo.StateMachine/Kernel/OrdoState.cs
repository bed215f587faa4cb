using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The replicated state. It is a deterministic machine that applies the commands of the log.</summary>
/// <remarks>
/// <para>Members that have applied the same commands have the same state, results and events. One thread owns the
/// state. Other threads may use only a <see cref="StateSnapshot"/>.</para>
/// <para>This class is the kernel. It deduplicates, authorizes and hashes commands, and passes each one to the
/// <see cref="StateModule"/> that has registered it. It does not know the feature modules.</para>
/// </remarks>
public sealed class OrdoState : IStateView
{
    /// <summary>
    /// A cluster that is restored from a backup must not reuse a <see cref="Position"/> of the old cluster. The restore
    /// therefore computes the new position from the Unix time in seconds, multiplied by this factor. No cluster applies
    /// this many commands per second. Positions stay below 2⁵³ until about the year 2240, so JavaScript can represent
    /// them exactly.
    /// </summary>
    private const int RestoredPositionsPerSecond = 1 << 20;

    private readonly RecordTracker _tracker = new();
    private readonly ByteWriter _scratch = new();
    private readonly CoreModule _core;
    private readonly QuotaTable _quotas;
    private readonly HistoryModule _history;
    private readonly SessionTable _sessions;
    private readonly AccessTable _access;
    private readonly StateModule[] _modules;
    private readonly IAuditor? _auditor;

    /// <summary>Creates an empty state with the default modules.</summary>
    public OrdoState()
        : this(OrdoModules.Default) { }

    /// <summary>Creates an empty state.</summary>
    public OrdoState(ModuleSet modules, int featureLevel = OrdoModules.MaxFeatureLevel)
    {
        var limits = modules.Limits;
        Modules = modules;
        _core = new CoreModule(_tracker, featureLevel, modules.MaxFeatureLevel);
        _quotas = new QuotaTable(_tracker, limits);
        _history = new HistoryModule(_tracker, limits, _core, _quotas);
        _sessions = new SessionTable(_tracker, limits, _quotas, Registry.Results);
        _access = new AccessTable(_tracker, _sessions);

        var keys = new IdempotencyKeyStore(_history, _quotas);
        var services = new ModuleServices(_tracker, limits, _quotas, _history, keys, _access, _core);
        _modules = [_core, _quotas, _history, _access, _sessions, .. modules.CreateModules(services)];
        Array.ForEach(_modules, Registry.AddModule);
        _auditor = _modules.OfType<IAuditor>().SingleOrDefault();
    }

    /// <summary>The feature modules that this state was created with.</summary>
    public ModuleSet Modules { get; }

    /// <inheritdoc/>
    public ulong Position => _core.Progress.LastAppliedPosition;

    /// <inheritdoc/>
    public long ClusterTimeMs => _core.Progress.ClusterTimeMs;

    /// <summary>
    /// How many bytes the cluster has applied in its lifetime. Each log entry counts with its own size, or with the
    /// size of the history that it has added if that is larger. All members agree on this value, so they can use it to
    /// take turns at saving snapshots.
    /// </summary>
    public ulong AppliedVolume => _core.Progress.AppliedVolume;

    /// <inheritdoc/>
    public StateHash Hash => new(_tracker.ContentHash, _core.Progress.ResultChainHash);

    /// <inheritdoc/>
    public int ClusterFeatureLevel => _core.ClusterFeatureLevel;

    /// <inheritdoc/>
    public HistoryCounts HistoryCounts => _history.Counts;

    /// <inheritdoc/>
    public long? NextKeyExpiryAtMs => _history.NextExpiryAtMs;

    /// <summary>
    /// The history, which holds the register entries, idempotency keys and messages. Most of it is on disk, and a
    /// <see cref="StateSnapshot"/> does not include it.
    /// </summary>
    public HistoryLayers History => _history.Layers;

    /// <summary>
    /// The estimated size of the working state, which is the part of the state that a <see cref="StateSnapshot"/>
    /// contains. It is the used memory budget without the memory that the history's store needs to index its keys.
    /// </summary>
    public long WorkingStateBytes =>
        Quotas.Memory.UsedBytes
        - ((HistoryCounts.PermanentKeys + HistoryCounts.ExpiringKeys) * UsageBucket.IndexBytesPerKey);

    /// <inheritdoc/>
    public IAccessView AccessControl => _access;

    /// <inheritdoc/>
    public IQuotasView Quotas => _quotas;

    /// <inheritdoc/>
    public ISessionsView Sessions => _sessions;

    /// <summary>The cluster configuration that was applied last, or empty if it has never changed.</summary>
    public ReadOnlyMemory<byte> EncodedClusterConfiguration => _core.ClusterConfiguration;

    /// <summary>The work that this instance has done so far. One unit is roughly a nanosecond of CPU time.</summary>
    public long WorkDone => _tracker.Work.Total;

    /// <summary>The value of <see cref="WorkDone"/> when the latest command began.</summary>
    public long WorkDoneBeforeLastCommand { get; private set; }

    internal ModuleRegistry Registry { get; } = new();

    /// <summary>Creates the state to which a new cluster applies the first entry of its log.</summary>
    /// <param name="featureLevel">The level at which the cluster was created, even if it has risen since.</param>
    /// <param name="adminTokenHash">The token hash of the first admin in hexadecimal, or empty for no users.</param>
    public static OrdoState CreateInitial(ModuleSet modules, int featureLevel, string adminTokenHash)
    {
        var state = new OrdoState(modules, featureLevel);
        if (adminTokenHash.Length > 0)
        {
            var admin = AccessUser.CreateFirstAdmin(adminTokenHash);
            var command = new CreateUserCommand(admin.Name, admin.TokenHash, admin.Rules);
            var result = state._access.Create(command, new CommandContext(LogPosition: 1, ClusterTimeMs: 0));
            state.AdvancePosition(count: 1, clusterTimeMs: 0, result);
        }

        return state;
    }

    /// <summary>Finds the sequence or topic with the most expiring keys. It visits each one that has any.</summary>
    /// <remarks>The scope is the name of a sequence, or a slash and the name of a topic.</remarks>
    public string? FindScopeWithMostExpiringKeys() => _history.FindScopeWithMostExpiringKeys();

    /// <inheritdoc/>
    public TView GetView<TView>()
        where TView : class => Registry.GetView<TView>();

    /// <summary>Applies one committed command. The effect depends only on the state and on these bytes.</summary>
    /// <param name="entry">The encoded command.</param>
    /// <param name="events">The list to which the events of the command are appended, or null.</param>
    /// <exception cref="MalformedCommandException">The bytes are not a valid command. Nothing changed.</exception>
    /// <exception cref="HistoryReadException">The command may be half applied. Discard the state.</exception>
    public ApplyResult Apply(ReadOnlySpan<byte> entry, List<StateEvent>? events = null)
    {
        WorkDoneBeforeLastCommand = WorkDone;
        _tracker.Work.CountParsing(entry.Length);
        var command = ReadCommand(entry, out var header);
        var origin = header.Origin;
        var outcome = _core.Origins.CheckForDuplicateOrOutOfOrder(origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return new ApplyResult(outcome, origin, Result: default, Position);
        }

        _core.Origins.RecordApplied(origin);
        var result = ExecuteEntry(header, command, entry.Length, events);
        return new ApplyResult(ApplyOutcome.Applied, origin, result, Position);
    }

    /// <summary>
    /// Applies a change of the cluster configuration. Like a command, the change increments <see cref="Position"/>.
    /// </summary>
    /// <param name="configuration">The payload of the log entry.</param>
    /// <param name="record">The audit record in that payload, if it has one.</param>
    /// <param name="events">The list to which the events are appended, or null.</param>
    public void ApplyClusterConfiguration(
        ReadOnlySpan<byte> configuration,
        AuditRecord? record = null,
        List<StateEvent>? events = null
    )
    {
        if (record is not null)
        {
            var context = new CommandContext(Position + 1, ClusterTimeMs) { Events = events };
            _auditor?.Append(record, context with { WallClockMs = record.TimeMs });
        }

        _core.SetClusterConfiguration(configuration);
        AdvancePosition(count: 1, ClusterTimeMs, CommandResult.Ok());
    }

    /// <summary>
    /// Applies a command directly, without a log entry. The command runs on behalf of Ordo itself and not of a user.
    /// </summary>
    /// <remarks>Call this only on the state of a backup that is being restored.</remarks>
    /// <param name="command">A valid command.</param>
    /// <param name="wallClockMs">The time of the restore, in Unix milliseconds.</param>
    public CommandResult ApplyDuringRestore(Command command, long wallClockMs)
    {
        // An encoded command must name the member that submitted it. Use a placeholder, which is not stored in the
        // state.
        var origin = new Origin(new MemberId(1), Incarnation: 1, CommandNumber: 1);
        var writer = new ByteWriter();
        CommandCodec.Encode(writer, origin, ClusterTimeMs, sessionRequestId: null, command, wallClockMs);
        var encoded = ReadCommand(writer.WrittenSpan, out var header);
        return ExecuteEntry(header, encoded, writer.Length, events: null);
    }

    /// <summary>Turns the state of a backup into the initial state of a new cluster.</summary>
    /// <remarks>
    /// The command counter <see cref="Position"/> jumps beyond any value that the old cluster can have reached, so IDs
    /// that are derived from it do not repeat. Each module decides in <see cref="StateModule.OnRestore"/> what else
    /// must change.
    /// </remarks>
    /// <param name="configuration">The encoded configuration of the new cluster.</param>
    /// <param name="nowMs">
    /// The time of the restore, in Unix milliseconds. The new position is derived from this time, so that restoring the
    /// same backup again later yields a different position.
    /// </param>
    /// <param name="backupTimeMs">
    /// When the backup was taken, in Unix milliseconds. For a state that is not from a backup, pass null. Its cluster
    /// time is then recorded instead.
    /// </param>
    public void PrepareForRestoredCluster(ReadOnlySpan<byte> configuration, long nowMs, long? backupTimeMs = null)
    {
        var position = Math.Max(
            (ulong)(nowMs / 1000) * RestoredPositionsPerSecond,
            Position + RestoredPositionsPerSecond
        );
        var context = new CommandContext(position, ClusterTimeMs) { WallClockMs = nowMs };
        foreach (var module in _modules)
        {
            module.OnRestore(context, backupTimeMs ?? ClusterTimeMs);
        }

        _core.SetClusterConfiguration(configuration);
        _core.Progress = _core.Progress with { LastAppliedPosition = position };
    }

    /// <summary>Returns the user who currently has a credential, or null if there is none.</summary>
    public AccessUser? FindUser(Principal principal) => _access.TryResolveUser(principal, out var user) ? user : null;

    /// <summary>
    /// Revokes the existing client certificates for a user name. A user who is later created with that name cannot
    /// authenticate with them. Existing users are not affected.
    /// </summary>
    /// <remarks>This is not a logged command. Call it only on the state of a backup that is being restored.</remarks>
    /// <param name="name">The user name, or null for all names.</param>
    /// <param name="timeMs">The time of the restore, in Unix milliseconds.</param>
    public void RecordUserRevocation(string? name, long timeMs) => _access.RecordUserRevocation(name, timeMs);

    /// <inheritdoc/>
    public bool TryFindStoredResult(
        SessionRequestId? sessionRequestId,
        Command command,
        Principal principal,
        out CommandResult result
    )
    {
        if (command is BatchCommand batch)
        {
            return TryFindStoredResults(batch, principal, out result);
        }

        result = default;
        if (
            !_access.TryResolveUser(principal, out var user)
            || user?.HasPermission(command.RequiredPermission, command.TargetName) == false
            || LacksExtraPermission(user, command)
        )
        {
            return false;
        }

        var module = Registry.GetCommand(command.GetDefinition()).Module;
        var context = new CommandContext(Position, ClusterTimeMs, user);
        if (
            sessionRequestId is { } request
            && _sessions.TryFindResponse(request.SessionId, request.RequestNumber, context, out var response)
        )
        {
            var stored = response.ReadResultIfDigestMatches(ComputeDigest(command, request.Nonce), Registry.Results);
            result = module.ReviseStoredResult(command, stored);
            return true;
        }

        var found = module.FindResultByIdempotencyKey(command, ClusterTimeMs);
        result = found.GetValueOrDefault();
        return found.HasValue;
    }

    /// <summary>
    /// Identifies a member's last applied command. <c>Incarnation</c> identifies the run of the member's process that
    /// submitted the command. <c>Number</c> is 1 for the first command of that run, 2 for the second, and so on. Both
    /// are 0 if no command of the member has been applied.
    /// </summary>
    public (ulong Incarnation, ulong Number) GetLastAppliedCommandId(MemberId member)
    {
        var row = _core.Origins.GetLastApplied(member);
        return (row.Incarnation, row.CommandNumber);
    }

    /// <summary>
    /// Takes an in-memory snapshot of the state. This takes microseconds for a small state, and milliseconds for the
    /// largest allowed state.
    /// </summary>
    public StateSnapshot CreateSnapshot() => new(this);

    /// <summary>Captures the history that must be saved with a snapshot of the current state.</summary>
    public HistoryUpdate FreezeHistory() => _history.Freeze();

    /// <summary>
    /// Reads all records, keys and messages, and compares them with their counts and hashes in the working state. This
    /// finds any that are missing or changed, such as the key of a register entry.
    /// </summary>
    /// <remarks>
    /// The working state has one count and one hash for each group of keys that expire at about the same time. Once
    /// some keys of a group have expired, the store may have removed them, so that group cannot be checked. A group
    /// spans at most 75 hours. A missing key can therefore go unnoticed if it would expire within that time.
    /// </remarks>
    /// <param name="onProgress">Receives the number of items that have been read, after each item.</param>
    /// <exception cref="HistoryReadException">The history is damaged or incomplete.</exception>
    public void VerifyHistory(Action<long>? onProgress = null) => _history.Verify(onProgress);

    /// <summary>Completes a state after all records of its snapshot have been loaded.</summary>
    internal void FinishLoading() => Array.ForEach(_modules, static module => module.FinishLoading());

    private bool TryFindStoredResults(BatchCommand batch, Principal principal, out CommandResult result)
    {
        result = default;
        var results = new CommandResult[batch.Items.Count];
        foreach (var (index, item) in batch.Items.Index())
        {
            if (!TryFindStoredResult(item.SessionRequestId, item.Command, principal, out results[index]))
            {
                return false;
            }
        }

        result = CommandResult.Ok(new BatchResults(results));
        return true;
    }

    private EncodedCommand ReadCommand(ReadOnlySpan<byte> entry, out CommandHeader header) =>
        EncodedCommand.TryRead(entry, Modules, out header, out var command)
            ? command
            : throw new MalformedCommandException(Position, entry.Length);

    /// <summary>Executes one command at the next position, or the commands of a batch at consecutive ones.</summary>
    private CommandResult ExecuteEntry(
        in CommandHeader header,
        in EncodedCommand command,
        int entryBytes,
        List<StateEvent>? events
    )
    {
        var context = new CommandContext(Position + 1, Math.Max(ClusterTimeMs, header.ClusterTimeMs))
        {
            WallClockMs = header.WallClockMs,
            Events = events,
        };
        var historyBytesBefore = _history.AddedBytes;
        var result = command.IsBatch
            ? ExecuteBatch(header.Principal, command, context)
            : ExecuteCommand(header.Principal, command, context);
        var count = result.Payload is BatchResults batch ? batch.Results.Count : 1;
        var volume = Math.Max(entryBytes, _history.AddedBytes - historyBytesBefore);
        AdvancePosition(count, context.ClusterTimeMs, result, volume);
        return result;
    }

    private CommandResult ExecuteBatch(Principal sender, in EncodedCommand batch, CommandContext context)
    {
        var commands = new BatchReader(batch, Modules);
        var results = new CommandResult[commands.Count];
        for (var i = 0; i < results.Length; i++)
        {
            results[i] = ExecuteCommand(sender, commands.ReadNext(), context);
            context = context with { LogPosition = context.LogPosition + 1 };
        }

        return CommandResult.Ok(new BatchResults(results));
    }

    private CommandResult ExecuteCommand(Principal sender, in EncodedCommand command, CommandContext context)
    {
        foreach (var module in _modules)
        {
            module.RemoveExpired(context);
        }

        return ExecuteIfAuthorized(sender, command, context);
    }

    /// <summary>Checks the sender's current permissions, and then executes the command.</summary>
    private CommandResult ExecuteIfAuthorized(Principal sender, in EncodedCommand command, CommandContext context)
    {
        var definition = command.Definition;
        if (definition.RequiredFeatureLevel > ClusterFeatureLevel)
        {
            return CommandResult.Transient(CommandStatus.FeatureLevelTooLow);
        }

        if (!_access.TryResolveUser(sender, out var user))
        {
            return CommandResult.FromStatus(CommandStatus.Unauthenticated);
        }

        if (user is not null && !user.HasPermission(definition.RequiredPermission, command.TargetName))
        {
            return CommandResult.Forbidden;
        }

        if (command.Decoded is { } decoded && LacksExtraPermission(user, decoded))
        {
            return CommandResult.Forbidden;
        }

        context = context with { User = user, Sender = sender };
        var registration = Registry.GetCommand(definition);
        return command.SessionRequestId is { } request
            ? ExecuteInSession(request, registration, command, context)
            : ExecuteIfFenceHolds(registration, command, context);
    }

    private bool LacksExtraPermission(AccessUser? user, Command command)
    {
        foreach (var (permission, name) in user is null ? [] : command.ExtraPermissions)
        {
            if (!user!.HasPermission(permission, name))
            {
                return !command.OnlyConfirms(this);
            }
        }

        return false;
    }

    /// <summary>Executes a request of a session at most once. A repeated request gets the stored result.</summary>
    private CommandResult ExecuteInSession(
        in SessionRequestId request,
        CommandRegistration registration,
        in EncodedCommand command,
        CommandContext context
    )
    {
        var digest = StoredResponse.ComputeRequestDigest(command.Body, request.Nonce);
        if (_sessions.BeginOrReplayRequest(request, digest, context, out var result) is not { } session)
        {
            return result.IsReplayed ? registration.Module.ReviseStoredResult(command.ToCommand(), result) : result;
        }

        result = ExecuteIfFenceHolds(registration, command, context);
        if (!result.IsTransient)
        {
            _sessions.StoreResult(session, request.RequestNumber, digest, result);
        }

        return result;
    }

    /// <summary>Executes a command, unless it is conditional on a lock that its sender has lost.</summary>
    private CommandResult ExecuteIfFenceHolds(
        CommandRegistration registration,
        in EncodedCommand command,
        CommandContext context
    )
    {
        if (command.Fence is not { } fence || GetView<ILockFenceView>().IsHeld(fence))
        {
            var result = _auditor is null
                ? registration.Execute(command, context)
                : _auditor.Execute(registration, command, this, context);
            return result with { ChangedNothing = false };
        }

        // An earlier attempt may have succeeded while the lock was held. A rejection would wrongly imply that the
        // write had no effect, so return the result of that attempt instead.
        return registration.Module.FindResultByIdempotencyKey(command.ToCommand(), context.ClusterTimeMs) is { } stored
            ? stored with
            {
                Replay = ReplaySource.IdempotencyKey,
            }
            : CommandResult.FromStatus(CommandStatus.StaleFencingToken);
    }

    private ulong ComputeDigest(Command command, ulong nonce)
    {
        _scratch.Clear();
        command.WriteTo(_scratch);
        return StoredResponse.ComputeRequestDigest(_scratch.WrittenSpan, nonce);
    }

    /// <summary>
    /// Increases the count of applied commands, and adds the result and the new content hash to the running hash that
    /// members compare.
    /// </summary>
    private void AdvancePosition(int count, long clusterTimeMs, in CommandResult result, long volume = 0)
    {
        _scratch.Clear();
        Registry.Results.Write(_scratch, result);
        _scratch.WriteUInt64(_tracker.ContentHash);
        _tracker.Work.CountParsing(_scratch.Length);
        var chainHash = Hash64.Compute(_scratch.WrittenSpan, _core.Progress.ResultChainHash);
        _core.Progress = new ApplyProgressRow(
            Position + (ulong)count,
            clusterTimeMs,
            chainHash,
            AppliedVolume + (ulong)volume
        );
    }
}

/// <summary>The hashes that members compare to check that their states are equal after the same commands.</summary>
/// <param name="ContentHash">The sum of the hashes of all records.</param>
/// <param name="ResultChainHash">The hash chain over all results so far.</param>
public readonly record struct StateHash(ulong ContentHash, ulong ResultChainHash)
{
    public override string ToString() =>
        ContentHash.ToString("x16", CultureInfo.InvariantCulture)
        + "-"
        + ResultChainHash.ToString("x16", CultureInfo.InvariantCulture);
}
