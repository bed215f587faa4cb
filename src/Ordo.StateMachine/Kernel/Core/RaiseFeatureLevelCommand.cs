using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Raises the feature level. It has no effect if the cluster has already reached the level.</summary>
public sealed record RaiseFeatureLevelCommand(int TargetLevel) : Command
{
    internal static CommandDefinition<RaiseFeatureLevelCommand> Definition { get; } =
        new(kind: 32, Permission.Admin, static (_, ref reader) => new(reader.ReadByte()));

    public override string? Validate() =>
        TargetLevel is >= FeatureLevel.Initial and <= byte.MaxValue ? null : "A feature level must be 1 to 255.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("level", (long)TargetLevel)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteByte((byte)TargetLevel);
}
