using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Changes both budgets. Existing data stays, even if it exceeds a new budget.</summary>
/// <param name="OnlyIfLower">If true, the command never raises a budget.</param>
public sealed record SetBudgetsCommand(long MemoryBytes, long DiskBytes = DiskBudget.MaxBytes, bool OnlyIfLower = false)
    : Command
{
    internal static CommandDefinition<SetBudgetsCommand> Definition { get; } =
        new(kind: 96, Permission.Admin, static (_, ref reader) =>
            new((long)reader.ReadVarUInt64(), (long)reader.ReadVarUInt64(), reader.ReadBool())
        );

    public override string? Validate() =>
        MemoryBudget.IsValid(MemoryBytes) && DiskBudget.IsValid(DiskBytes)
            ? null
            : "A memory or disk budget must be 0 bytes to 1 TiB.";

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("memoryBytes", MemoryBytes), ("diskBytes", DiskBytes)];

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)MemoryBytes);
        writer.WriteVarUInt64((ulong)DiskBytes);
        writer.WriteBool(OnlyIfLower);
    }
}
