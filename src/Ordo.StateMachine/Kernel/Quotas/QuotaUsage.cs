namespace Ordo.StateMachine;

/// <summary>An amount of a <see cref="QuotaResource"/>.</summary>
/// <param name="RecordCount">The number of records.</param>
/// <param name="MemoryBytes">The estimated memory that the records use.</param>
/// <param name="DiskBytes">The logical size of the records in the history, before compression.</param>
public readonly record struct QuotaUsage(long RecordCount, long MemoryBytes, long DiskBytes = 0)
{
    public long GetBytes(BudgetKind budget) => budget == BudgetKind.Memory ? MemoryBytes : DiskBytes;

    internal QuotaUsage Plus(QuotaUsage other) =>
        new(RecordCount + other.RecordCount, MemoryBytes + other.MemoryBytes, DiskBytes + other.DiskBytes);

    internal QuotaUsage Times(long factor) => new(RecordCount * factor, MemoryBytes * factor, DiskBytes * factor);
}
