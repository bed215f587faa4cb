namespace Ordo.Raft.Tests.Cluster;

/// <summary>A snapshot that is stored on a <see cref="FakeRaftDisk"/>.</summary>
internal sealed record InMemorySnapshot(LogIndex Index, Term Term, byte[] Bytes)
{
    public SnapshotPart GetPart(long offset, int count) =>
        new(Index, Term, offset, Bytes.Length, Bytes.AsMemory((int)offset, count));
}
