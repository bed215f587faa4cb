namespace Ordo.StateMachine;

/// <summary>Estimates how much memory the records of sequences use. See <see cref="MemoryFootprint"/>.</summary>
internal static class SequenceFootprint
{
    public static QuotaUsage ForSequence(int nameLength) => new(1, 320 + (2 * nameLength));

    /// <summary>A deleted sequence uses memory, but does not count toward the maximum number of sequences.</summary>
    public static QuotaUsage ForTombstone(int nameLength) => new(0, 112 + (2 * nameLength));
}
