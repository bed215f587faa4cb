using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Describes which snapshots would let a member catch up. The last entry of such a snapshot has an index from
/// <c>MinIndex</c> to <c>MaxIndex</c>, and a term of at least <c>MinTerm</c>.
/// </summary>
public readonly record struct SnapshotRange(LogIndex MinIndex, LogIndex MaxIndex, Term MinTerm)
{
    public bool Contains(SnapshotManifest snapshot) =>
        snapshot.LastIncludedIndex >= MinIndex.Value
        && snapshot.LastIncludedIndex <= MaxIndex.Value
        && snapshot.LastIncludedTerm >= MinTerm.Value;
}

/// <summary>What the receiver of a snapshot asks of the sender. Each request has one reply.</summary>
public abstract record SnapshotRequest : PeerMessage;

public sealed record ManifestRequest(SnapshotRange Range) : SnapshotRequest;

public sealed record ChunkRequest(SnapshotChunk Chunk) : SnapshotRequest;

public abstract record SnapshotReply : PeerMessage;

public sealed record ManifestReply(SnapshotManifest Manifest) : SnapshotReply;

public sealed record ChunkReply(SnapshotChunk Chunk, ReadOnlyMemory<byte> Bytes) : SnapshotReply;

/// <summary>The sender cannot supply what was requested.</summary>
public sealed record SnapshotUnavailable : SnapshotReply;

/// <summary>A request with its recipient. <paramref name="Id"/> distinguishes it from its own retries.</summary>
public sealed record SnapshotCall(long Id, MemberId To, SnapshotRequest Request);
