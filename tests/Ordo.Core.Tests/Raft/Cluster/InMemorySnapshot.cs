namespace Ordo.Raft.Tests.Cluster;

/// <summary>A snapshot that is stored on a <see cref="FakeRaftDisk"/>.</summary>
/// <param name="Membership">Null if the snapshot covers no membership change.</param>
internal sealed record InMemorySnapshot(LogIndex Index, Term Term, string[] Commands, Membership? Membership);
