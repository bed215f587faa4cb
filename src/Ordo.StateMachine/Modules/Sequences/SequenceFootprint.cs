namespace Ordo.StateMachine;

/// <summary>Estimates how much memory the records of sequences use. See <see cref="MemoryFootprint"/>.</summary>
internal static class SequenceFootprint
{
    public static QuotaUsage ForSequence(int nameLength) => new(1, 320 + (2 * nameLength));
}
