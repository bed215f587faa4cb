namespace Ordo.Raft.Tests.Cluster;

/// <summary>A snapshot as a model disk holds it.</summary>
internal sealed record InMemorySnapshot(LogIndex Index, Term Term, byte[] Bytes)
{
    /// <summary>What is there of it from a byte on.</summary>
    public SnapshotPart GetPart(long offset, int count) =>
        new(Index, Term, offset, Bytes.Length, Bytes.AsMemory((int)offset, count));
}
