using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Which commands members may order: the level is raised once all of them can read what it brings (INVARIANTS 22).
/// </summary>
public sealed class FeatureLevel : IStateMachineModule
{
    /// <summary>What every cluster begins with: sequences and sessions.</summary>
    public const int Initial = 1;

    /// <summary>Topics.</summary>
    public const int Topics = 2;

    /// <summary>Members that come and go, and who may do what.</summary>
    public const int MembershipChanges = 3;

    /// <summary>Clusters that were restored from a backup.</summary>
    public const int BackupRestores = 4;

    /// <summary>Numbers as people print them.</summary>
    public const int NumberRegisters = 5;

    /// <summary>The highest level that this program knows.</summary>
    public const int MaxSupported = NumberRegisters;

    private readonly IncrementalStateHash _contentHash;
    private FeatureLevelRow? _row; // The first level has none, so that states of before are what they were.

    internal FeatureLevel(IncrementalStateHash contentHash) => _contentHash = contentHash;

    public int Current => _row?.Level ?? Initial;

    /// <summary>The level that a command needs.</summary>
    internal static int GetRequiredLevel(CommandKind kind) =>
        kind switch
        {
            CommandKind.ReleaseFence => BackupRestores,
            CommandKind.SetQuotas => Initial,
            < CommandKind.Publish => Initial,
            < CommandKind.SetAccess => Topics,
            < CommandKind.CreateRegister => MembershipChanges,
            _ => NumberRegisters,
        };

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        RaiseToAtLeast(ReadLevel(ref fields));
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    void IStateMachineModule.RemoveExpired(long timeMs) { }

    bool IStateMachineModule.TryFindStoredResult(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateMachineModule.AddSnapshotSections(ICollection<ISnapshotSection> sections)
    {
        if (_row is { } row)
        {
            sections.Add(new FeatureLevelSnapshotSection(row));
        }
    }

    bool? IStateMachineModule.TryLoadSnapshotRecord(
        RecordKind kind,
        ref ByteReader fields,
        ReadOnlySpan<byte> record,
        CommandContext context
    )
    {
        if (kind != RecordKind.FeatureLevel)
        {
            return null;
        }

        var level = ReadLevel(ref fields);
        var isValid = !fields.HasFailed && Current == Initial;
        RaiseToAtLeast(isValid ? level : Initial);
        return isValid;
    }

    /// <summary>Reads a level above the first one; the reader fails for one that this program does not know.</summary>
    internal static int ReadLevel(scoped ref ByteReader reader)
    {
        var level = reader.ReadByte();
        if (level is <= Initial or > MaxSupported)
        {
            reader.MarkFailed();
        }

        return level;
    }

    /// <summary>A level never falls.</summary>
    internal void RaiseToAtLeast(int level)
    {
        if (level <= Current)
        {
            return;
        }

        if (_row is { } previous)
        {
            _contentHash.Remove(previous);
        }

        var row = new FeatureLevelRow((byte)level);
        _contentHash.Add(row);
        _row = row;
    }

    private sealed class FeatureLevelSnapshotSection(FeatureLevelRow row) : ISnapshotSection
    {
        public RecordKind FirstRecordKind => RecordKind.FeatureLevel;

        public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecord(row);
    }
}

/// <summary>
/// Raises the feature level. A member orders it before the first command that needs it, once all members know the
/// level.
/// </summary>
public sealed record RaiseFeatureLevelCommand(int TargetLevel) : Command
{
    internal override CommandKind Kind => CommandKind.RaiseFeatureLevel;

    public override string? Validate() =>
        TargetLevel is > FeatureLevel.Initial and <= FeatureLevel.MaxSupported
            ? null
            : $"A feature level must be 2 to {FeatureLevel.MaxSupported}.";

    internal override void WriteFields(ByteWriter writer) => writer.WriteByte((byte)TargetLevel);
}

internal readonly record struct FeatureLevelRow(byte Level) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RecordKind.FeatureLevel);
        writer.WriteByte(Level);
    }
}
