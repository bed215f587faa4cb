using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The feature level is the version of the command set. It makes rolling upgrades possible.</summary>
/// <remarks>
/// Every command states the level that it requires. If the cluster's level is too low for a command, a member raises
/// the level before it proposes the command. The member does so only after all members have announced support for the
/// new level. The level never decreases.
/// </remarks>
public static class FeatureLevel
{
    /// <summary>The level at which every cluster starts.</summary>
    public const int Initial = 1;
}

/// <summary>Raises the feature level. It has no effect if the cluster has already reached the level.</summary>
public sealed record RaiseFeatureLevelCommand(int TargetLevel) : Command
{
    internal static CommandDefinition<RaiseFeatureLevelCommand> Definition { get; } =
        new(kind: 32, Permission.Admin, static (_, ref reader) => new(reader.ReadByte()));

    public override string? Validate() =>
        TargetLevel is >= FeatureLevel.Initial and <= byte.MaxValue
            ? null
            : "A feature level (the version of the " + "command set) must be 1 to 255.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("level", (long)TargetLevel)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteByte((byte)TargetLevel);
}

internal readonly record struct FeatureLevelRow(byte Level) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.FeatureLevel);
        writer.WriteByte(Level);
    }
}
