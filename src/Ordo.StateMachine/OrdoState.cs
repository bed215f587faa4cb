using System;
using System.Collections.Generic;
using System.Globalization;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The one state that every member holds: a deterministic machine that is fed the ordered commands.</summary>
/// <remarks>It knows no clock, no disk and not that it is replicated. Members that applied the same commands hold the
/// same state and give the same results, byte by byte. One thread owns it; only an image may be used on another. What
/// the commands mean stands in the folder of their feature.</remarks>
public sealed class OrdoState
{
    private readonly IncrementalStateHash _contentHash = new();
    private readonly ByteWriter _scratch = new();
    private readonly CommandDeduplicationTable _commandDeduplicationTable;
    private readonly IdempotencyKeyStore _idempotencyKeys;
    private readonly IStateMachineModule[] _featureModules; // By the kinds of their commands.
    private ApplyProgressRow _applyProgress;
    private ClusterConfigurationRow? _clusterConfiguration;

    public OrdoState()
        : this(StateLimits.Default) { }

    internal OrdoState(StateLimits limits)
    {
        _commandDeduplicationTable = new CommandDeduplicationTable(_contentHash);
        Quotas = new QuotaTable(_contentHash, limits);
        _idempotencyKeys = new IdempotencyKeyStore(_contentHash, limits, Quotas);
        Sequences = new SequenceTable(_contentHash, limits, Quotas, _idempotencyKeys);
        Sessions = new SessionTable(_contentHash, limits, Quotas);
        ClusterFeatureLevel = new FeatureLevel(_contentHash);
        Topics = new TopicTable(_contentHash, limits, Quotas, _idempotencyKeys, ChangedTopicNames);
        AccessControl = new AccessTable(_contentHash, Sessions);
        Sequences.Registers = Registers = new RegisterTable(_contentHash, limits, Quotas, _idempotencyKeys, Sequences);
        _featureModules = [Sequences, Sessions, ClusterFeatureLevel, Topics, AccessControl, Registers, Quotas];
        _contentHash.Add(_applyProgress);
    }

    /// <summary>
    /// How many commands were applied, failed ones included; dropped origins do not count (INVARIANTS 2).
    /// </summary>
    public ulong Position => _applyProgress.LastAppliedPosition;

    /// <summary>The ordered time: the highest time stamp applied, in unix milliseconds.</summary>
    public long ClusterTimeMs => _applyProgress.ClusterTimeMs;

    public StateHash Hash => new(_contentHash.Value, _applyProgress.ResultChainHash);

    public SequenceTable Sequences { get; }

    public SessionTable Sessions { get; }

    public FeatureLevel ClusterFeatureLevel { get; }

    public TopicTable Topics { get; }

    public AccessTable AccessControl { get; }

    public RegisterTable Registers { get; }

    public QuotaTable Quotas { get; }

    /// <summary>Who takes part, as <see cref="ApplyClusterConfiguration"/> was last told; empty while that never changed.</summary>
    public ReadOnlyMemory<byte> EncodedClusterConfiguration => _clusterConfiguration?.Bytes ?? default;

    /// <summary>The names of what commands changed that somebody may wait for; whoever wakes them empties it.</summary>
    public HashSet<string> ChangedTopicNames { get; } = [];

    /// <summary>How many keys are held, those included that have expired and are not swept yet.</summary>
    public int IdempotencyKeyCount => _idempotencyKeys.TotalKeyCount;

    /// <summary>Applies one delivered command. What it changes depends on the state and these bytes alone.</summary>
    /// <exception cref="MalformedCommandException">
    /// The bytes are no valid command; nothing changed. The member must stop.
    /// </exception>
    public ApplyResult Apply(ReadOnlySpan<byte> envelope)
    {
        if (!EncodedCommand.TryRead(envelope, out var command))
        {
            throw new MalformedCommandException(Position, envelope.Length);
        }

        var outcome = _commandDeduplicationTable.CheckForDuplicateOrOutOfOrder(command.Header.Origin);
        if (outcome != ApplyOutcome.Applied)
        {
            return new ApplyResult(outcome, command.Header.Origin, default, IssuedIdCount: 0, PublishedMessageCount: 0);
        }

        _commandDeduplicationTable.RecordApplied(command.Header.Origin);
        var context = new CommandContext(
            _applyProgress.LastAppliedPosition + 1,
            Math.Max(_applyProgress.ClusterTimeMs, command.Header.ClusterTimeMs)
        );
        _idempotencyKeys.RemoveExpired(context.ClusterTimeMs);
        foreach (var feature in _featureModules)
        {
            feature.RemoveExpired(context.ClusterTimeMs);
        }

        var result = AuthorizeAndExecute(command, context);
        _contentHash.ReplaceRecordAndUpdateHash(
            ref _applyProgress,
            new ApplyProgressRow(context.LogPosition, context.ClusterTimeMs, ComputeResultChainHash(result))
        );
        var isNew = result is { Status: CommandStatus.Ok, IsReplayed: false };
        var idCount =
            isNew && command.Kind is CommandKind.NextIds or CommandKind.IssueNumbers
                ? ((result.LastIdOrOffset - result.FirstIdOrOffset) / result.SequenceStep) + 1
                : 0;
        var messageCount =
            isNew && command.Kind == CommandKind.Publish ? result.LastIdOrOffset - result.FirstIdOrOffset + 1 : 0;
        return new ApplyResult(ApplyOutcome.Applied, command.Header.Origin, result, (int)idCount, (int)messageCount);
    }

    /// <summary>
    /// Other members take part from here on. It counts as a command, and raises the feature level to its own.
    /// </summary>
    public void ApplyClusterConfiguration(ReadOnlySpan<byte> configuration)
    {
        ClusterFeatureLevel.RaiseToAtLeast(FeatureLevel.MembershipChanges);
        SetClusterConfiguration(configuration);
        _contentHash.ReplaceRecordAndUpdateHash(
            ref _applyProgress,
            new ApplyProgressRow(
                _applyProgress.LastAppliedPosition + 1,
                _applyProgress.ClusterTimeMs,
                ComputeResultChainHash(CommandResult.FromStatus(CommandStatus.Ok))
            )
        );
    }

    /// <summary>
    /// Makes this the state with which another cluster begins, as one that is restored from a backup does.
    /// </summary>
    /// <remarks>Positions go on far above all that the old cluster can have reached since. Sessions are gone, keys
    /// stay, and sequences wait for a <see cref="ReleaseFenceCommand"/>.</remarks>
    /// <param name="nowMs">
    /// The time of the restore, in unix milliseconds: another one of the same backup begins elsewhere.
    /// </param>
    public void PrepareForRestoredCluster(ReadOnlySpan<byte> configuration, long nowMs)
    {
        const int positionsPerSecond = 1 << 20; // More than a cluster orders. In 2250 it comes to 2^53, which programs without whole numbers know exactly.
        var position = Math.Max((ulong)(nowMs / 1000) * positionsPerSecond, Position + positionsPerSecond);
        _commandDeduplicationTable.Clear();
        Sessions.Clear();
        Topics.RegenerateTopicIds(position - (ulong)Topics.Count, nowMs);
        Sequences.FenceAllAfterRestore(ClusterTimeMs);
        ClusterFeatureLevel.RaiseToAtLeast(FeatureLevel.BackupRestores);
        SetClusterConfiguration(configuration);
        _contentHash.ReplaceRecordAndUpdateHash(
            ref _applyProgress,
            _applyProgress with
            {
                LastAppliedPosition = position,
            }
        );
    }

    /// <summary>
    /// Makes earlier certificates invalid for a user that is created later. Existing users are not affected.
    /// </summary>
    /// <remarks>This is not a logged command. Call it only on the state of a backup that is being restored.</remarks>
    /// <param name="name">The user name, or null for all names.</param>
    /// <param name="timeMs">The time of the restore, in Unix milliseconds.</param>
    public void RecordUserRevocation(string? name, long timeMs) => AccessControl.RecordUserRevocation(name, timeMs);

    /// <summary>
    /// Says from where on sequences go on, before the restored cluster begins. One that is refused changes nothing.
    /// </summary>
    public CommandStatus ReleaseRestoreFence(ReleaseFenceCommand release) =>
        release.LastUsedNumbers.Count > 0
            ? Registers.ReleaseRestoreFence(release, new CommandContext(Position, ClusterTimeMs))
            : Sequences.ReleaseRestoreFence(release, new CommandContext(Position, ClusterTimeMs));

    /// <summary>
    /// Finds, by session or key, what a request got whose effect came in a snapshot. False: unknown here (INVARIANTS
    /// 12).
    /// </summary>
    /// <remarks>A principal finds only the responses that it could also get by repeating the request now.</remarks>
    public bool TryFindStoredResult(
        SessionRequestId? sessionRequestId,
        Command command,
        Principal principal,
        out CommandResult result
    )
    {
        var (permission, name) = CommandPermissions.GetRequiredPermissionAndTarget(command);
        if (!AccessControl.TryResolveUser(principal, out var user) || user?.HasPermission(permission, name) == false)
        {
            result = default;
            return false;
        }

        var digest = ComputeCommandDigest(command);
        var context = new CommandContext(Position, ClusterTimeMs, user);
        if (
            sessionRequestId is { } request
            && Sessions.TryFindResponse(request.SessionId, request.RequestNumber, context, out var response)
        )
        {
            result = command is IssueNumbersCommand issue
                ? Registers.RejectIfVoided(issue.RegisterName, response.GetResultIfDigestMatches(digest))
                : response.GetResultIfDigestMatches(digest);
            return true;
        }

        return _featureModules[(int)command.Kind >> 4].TryFindStoredResult(command, digest, ClusterTimeMs, out result);
    }

    /// <summary>The boot and number of the last command applied of a member; both 0 when there was none.</summary>
    public (ulong Incarnation, ulong Number) GetLastAppliedCommandId(MemberId member)
    {
        var row = _commandDeduplicationTable.GetLastApplied(member);
        return (row.Incarnation, row.CommandNumber);
    }

    /// <summary>
    /// Takes an image for a snapshot: microseconds for a small state, a few milliseconds for a full one.
    /// </summary>
    public StateSnapshot CreateSnapshot()
    {
        var sections = new List<ISnapshotSection>();
        foreach (var feature in _featureModules)
        {
            feature.AddSnapshotSections(sections);
        }

        if (_clusterConfiguration is { } configuration)
        {
            sections.Add(new ClusterConfigurationSnapshotSection(configuration));
        }

        return new StateSnapshot(Hash, _applyProgress, _commandDeduplicationTable.CaptureSnapshot(), sections);
    }

    /// <summary>Takes one record out of an image; false when it does not fit to those before.</summary>
    internal bool TryLoadSnapshotRecord(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record)
    {
        switch (kind)
        {
            case RecordKind.ApplyProgress:
                _contentHash.ReplaceRecordAndUpdateHash(ref _applyProgress, ApplyProgressRow.Read(ref fields));
                return true;
            case RecordKind.LastAppliedCommand:
                return LastAppliedCommandRow.Read(ref fields) is var origin
                    && !fields.HasFailed
                    && _commandDeduplicationTable.TryLoadSnapshotRecord(origin);
            case RecordKind.ClusterConfiguration:
                var isFirst = _clusterConfiguration is null;
                SetClusterConfiguration(fields.ReadBytes(fields.RemainingBytes));
                return isFirst;
            default:
                foreach (var feature in _featureModules)
                {
                    if (
                        feature.TryLoadSnapshotRecord(
                            kind,
                            ref fields,
                            record,
                            new CommandContext(Position, ClusterTimeMs)
                        ) is
                        { } isValid
                    )
                    {
                        return isValid;
                    }
                }

                return false;
        }
    }

    private void SetClusterConfiguration(ReadOnlySpan<byte> configuration)
    {
        if (_clusterConfiguration is { } previous)
        {
            _contentHash.Remove(previous);
        }

        var row = new ClusterConfigurationRow(configuration.ToArray());
        _contentHash.Add(row);
        _clusterConfiguration = row;
    }

    /// <summary>Checks the command's principal against the users at this log position, and executes it.</summary>
    private CommandResult AuthorizeAndExecute(in EncodedCommand command, CommandContext context)
    {
        if (FeatureLevel.GetRequiredLevel(command.Kind) > ClusterFeatureLevel.Current)
        {
            return CommandResult.FromStatus(CommandStatus.FeatureLevelTooLow);
        }

        if (!AccessControl.TryResolveUser(command.Header.Principal, out var user))
        {
            return CommandResult.FromStatus(CommandStatus.Unauthenticated);
        }

        if (user is not null && !CommandPermissions.IsAllowed(user, command))
        {
            return CommandResult.FromStatus(CommandStatus.Forbidden);
        }

        context = context with { User = user };
        return command.Header.SessionRequestId is { } request
            ? ExecuteInSession(request, command, context)
            : _featureModules[command.FeatureModuleIndex].ExecuteCommand(command, context);
    }

    /// <summary>Executes a request of a session once: what was executed before is answered from what is kept.</summary>
    private CommandResult ExecuteInSession(
        in SessionRequestId request,
        in EncodedCommand command,
        CommandContext context
    )
    {
        var digest = StoredResponse.ComputeRequestDigest(command.Body);
        if (Sessions.AdmitOrReplayRequest(request, digest, context, out var earlierResult) is not { } sessionRequestId)
        {
            return command.Kind == CommandKind.IssueNumbers
                ? Registers.RejectIfVoided(((IssueNumbersCommand)command.ToCommand()).RegisterName, earlierResult)
                : earlierResult;
        }

        var result = _featureModules[command.FeatureModuleIndex].ExecuteCommand(command, context);
        if (!IsTransientRejection(result.Status))
        {
            Sessions.StoreResult(sessionRequestId, request.RequestNumber, digest, result);
        }

        return result;
    }

    /// <summary>
    /// A command that lacked quota or permission had no effect and may succeed later. Its session does not store the
    /// rejection, so the client can send the same request number again.
    /// </summary>
    private static bool IsTransientRejection(CommandStatus status) =>
        status
            is CommandStatus.Forbidden
                or CommandStatus.KeyQuotaExceeded
                or CommandStatus.SequenceQuotaExceeded
                or CommandStatus.SessionQuotaExceeded
                or CommandStatus.TopicQuotaExceeded
                or CommandStatus.ConsumerQuotaExceeded
                or CommandStatus.MessageQuotaExceeded
                or CommandStatus.UserLimitExceeded
                or CommandStatus.RegisterQuotaExceeded;

    private ulong ComputeCommandDigest(Command command)
    {
        _scratch.Clear();
        command.WriteTo(_scratch);
        return StoredResponse.ComputeRequestDigest(_scratch.WrittenSpan);
    }

    /// <summary>
    /// The next link of the chain: the one before, this result, and the content that the command left.
    /// </summary>
    private ulong ComputeResultChainHash(in CommandResult result)
    {
        _scratch.Clear();
        result.WriteTo(_scratch);
        _scratch.WriteUInt64(_contentHash.Value);
        return Hash64.Compute(_scratch.WrittenSpan, _applyProgress.ResultChainHash);
    }
}

/// <summary>
/// What two members compare at the same position: what they hold, and the chain over all results so far.
/// </summary>
public readonly record struct StateHash(ulong ContentHash, ulong ResultChainHash)
{
    public override string ToString() =>
        ContentHash.ToString("x16", CultureInfo.InvariantCulture)
        + "-"
        + ResultChainHash.ToString("x16", CultureInfo.InvariantCulture);
}
