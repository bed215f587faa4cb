using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section of the <see cref="CoreModule"/>, in the order in which they are
/// written.
/// </summary>
internal enum CoreRecordKind : byte
{
    ApplyProgress = 1,
    FeatureLevel = 2,
    LastAppliedCommand = 3,
    ClusterConfiguration = 4,
}

/// <summary>
/// Holds the state that belongs to no feature. This is the count of applied commands, the feature level, each
/// member's last applied command, and the cluster configuration.
/// </summary>
internal sealed class CoreModule(RecordTracker tracker, int initialFeatureLevel, int maxFeatureLevel) : StateModule
{
    private readonly StoredRow<ApplyProgressRow> _progress = new(tracker, default);
    private readonly StoredRow<FeatureLevelRow> _featureLevel = new(tracker, new((byte)initialFeatureLevel));
    private readonly OptionalRow<ClusterConfigurationRow> _clusterConfiguration = new(tracker);

    public override string SectionName => "core";

    public CommandDeduplicationTable Origins { get; } = new(tracker);

    public ApplyProgressRow Progress
    {
        get => _progress.Row;
        set => _progress.Update(value);
    }

    public int ClusterFeatureLevel => _featureLevel.Row.Level;

    /// <summary>
    /// When the cluster rose to <see cref="FeatureLevel.Second"/>, in Unix milliseconds. Null if it is still below that
    /// level, or was created at it.
    /// </summary>
    public long? SecondLevelAtMs => _featureLevel.Row.SecondLevelAtMs;

    public ReadOnlyMemory<byte> ClusterConfiguration => _clusterConfiguration.Row?.Bytes ?? default;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddCommand(RaiseFeatureLevelCommand.Definition, RaiseFeatureLevel);
        registry.AddCommand(ChangeConfigurationCommand.Definition, ChangeConfiguration);
        registry.AddResults(ReusedIdempotencyKey.Definition, BatchResults.Definition);
    }

    public void SetClusterConfiguration(ReadOnlySpan<byte> configuration) =>
        _clusterConfiguration.Set(new ClusterConfigurationRow(configuration.ToArray()));

    /// <summary>
    /// Forgets each member's last applied command when a backup is restored. The members of the new cluster number
    /// their process starts and commands from the beginning. If the old entries remained, the state machine could drop
    /// new commands as outdated.
    /// </summary>
    public override void OnRestore(CommandContext context, long backupTimeMs) => Origins.Clear();

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        (command as ChangeConfigurationCommand)?.Record;

    public override void CaptureSnapshot(ICollection<ISnapshotPart> parts)
    {
        parts.Add(new RowsSnapshotPart<ApplyProgressRow>([_progress.Row]));
        parts.Add(new RowsSnapshotPart<FeatureLevelRow>([_featureLevel.Row]));
        parts.Add(new RowsSnapshotPart<LastAppliedCommandRow>(Origins.CaptureSnapshot()));
        parts.Add(_clusterConfiguration.CaptureSnapshot());
    }

    public override bool CanRecordFollow(byte previousKind, byte kind) =>
        kind > previousKind || (kind == previousKind && kind == (byte)CoreRecordKind.LastAppliedCommand);

    public override bool TryLoadRecord(byte kind, ref ByteReader fields, CommandContext context)
    {
        switch ((CoreRecordKind)kind)
        {
            case CoreRecordKind.ApplyProgress:
                Progress = ApplyProgressRow.Read(ref fields);
                return true;
            case CoreRecordKind.FeatureLevel:
                return TryLoadFeatureLevel(ref fields);
            case CoreRecordKind.LastAppliedCommand:
                var origin = LastAppliedCommandRow.Read(ref fields);
                return !fields.HasFailed && Origins.TryLoadSnapshotRecord(origin);
            case CoreRecordKind.ClusterConfiguration:
                SetClusterConfiguration(fields.ReadBytes(fields.RemainingBytes));
                return true;
            default:
                return false;
        }
    }

    private CommandResult RaiseFeatureLevel(RaiseFeatureLevelCommand command, CommandContext context)
    {
        var isHigher = command.TargetLevel > ClusterFeatureLevel;
        var level = (byte)Math.Max(command.TargetLevel, ClusterFeatureLevel);
        var reachesSecond = ClusterFeatureLevel < FeatureLevel.Second && level >= FeatureLevel.Second;
        _featureLevel.Update(new FeatureLevelRow(level, reachesSecond ? context.LatestTimeMs : SecondLevelAtMs));
        return CommandResult.Ok(hasChanged: isHigher);
    }

    private CommandResult ChangeConfiguration(ChangeConfigurationCommand command, CommandContext context)
    {
        if (command.PreviousHash != Hash64.Compute(ClusterConfiguration.Span))
        {
            return CommandResult.FromStatus(CommandStatus.ConfigurationMismatch);
        }

        SetClusterConfiguration(command.Configuration.Span);
        return CommandResult.Ok();
    }

    private bool TryLoadFeatureLevel(ref ByteReader fields)
    {
        var level = fields.ReadByte();
        if (level > maxFeatureLevel)
        {
            throw new SnapshotFormatException(
                $"The snapshot has feature level {level}, but this version of Ordo supports only level "
                    + $"{maxFeatureLevel}. Use a newer version."
            );
        }

        long? secondLevelAtMs = fields.RemainingBytes > 0 ? fields.ReadVarInt64() : null;
        _featureLevel.Update(new FeatureLevelRow(level, secondLevelAtMs));
        return level >= FeatureLevel.Initial && secondLevelAtMs is null or (>= 0 and <= CommandCodec.MaxUnixTimeMs);
    }
}
