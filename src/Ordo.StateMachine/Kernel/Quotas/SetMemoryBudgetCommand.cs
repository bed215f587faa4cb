using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Changes the <see cref="MemoryBudget"/>. Existing data stays, even if it exceeds the new budget.</summary>
/// <param name="OnlyIfLower">If true, the command never raises the budget.</param>
public sealed record SetMemoryBudgetCommand(long Bytes, bool OnlyIfLower = false) : Command
{
    internal static CommandDefinition<SetMemoryBudgetCommand> Definition { get; } =
        new(kind: 96, Permission.Admin, static (_, ref reader) => new((long)reader.ReadVarUInt64(), reader.ReadBool()));

    public override string? Validate() =>
        MemoryBudget.IsValid(Bytes) ? null : "A memory budget must be between 0 bytes and 1 TiB.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("bytes", Bytes)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)Bytes);
        writer.WriteBool(OnlyIfLower);
    }
}
