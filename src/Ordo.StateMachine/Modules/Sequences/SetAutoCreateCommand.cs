using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Sets whether a request for IDs may create its sequence. A new cluster allows that.</summary>
public sealed record SetAutoCreateCommand(bool IsEnabled) : Command
{
    internal static CommandDefinition<SetAutoCreateCommand> Definition { get; } =
        new(kind: 6, Permission.Admin, static (_, ref reader) => new(reader.ReadBool()));

    public override string? Validate() => null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("enabled", IsEnabled)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteBool(IsEnabled);
}

/// <summary>The state has this record while requests for IDs may not create sequences.</summary>
internal readonly record struct AutoCreateDisabledRow : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer) => writer.WriteByte((byte)SequenceRecordKind.AutoCreateDisabled);
}
