namespace Ordo.StateMachine;

/// <summary>An amount of a <see cref="QuotaResource"/>.</summary>
/// <param name="RecordCount">The number of records.</param>
/// <param name="MemoryBytes">The estimated memory that the records use.</param>
public readonly record struct QuotaUsage(long RecordCount, long MemoryBytes)
{
    internal QuotaUsage Plus(QuotaUsage other) => new(RecordCount + other.RecordCount, MemoryBytes + other.MemoryBytes);

    internal QuotaUsage Minus(QuotaUsage other) =>
        new(RecordCount - other.RecordCount, MemoryBytes - other.MemoryBytes);

    internal QuotaUsage Times(long factor) => new(RecordCount * factor, MemoryBytes * factor);
}
