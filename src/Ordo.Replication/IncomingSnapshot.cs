using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// A snapshot of the leader that is coming in: each part is written, and read into a state, as it comes.
/// </summary>
internal sealed class IncomingSnapshot(SnapshotWriter writer, ModuleSet modules) : IDisposable
{
    private readonly StateSnapshotLoader _loader = new(modules);

    public ulong LastIncludedIndex => writer.LastIncludedIndex;

    /// <summary>Where the next part begins.</summary>
    public long NextOffset => writer.Length;

    /// <summary>The state, with the last part: then it is durable.</summary>
    public OrdoState? WritePartAndCommitIfLast(SnapshotPart part)
    {
        writer.Write(part.Bytes.Span);
        _loader.LoadChunk(part.Bytes.Span);
        if (!part.IsLast)
        {
            return null;
        }

        var state = _loader.VerifyCompleteAndGetState(); // One that cannot be read never becomes the newest snapshot.
        writer.Commit();
        return state;
    }

    public void Dispose() => writer.Dispose();
}
