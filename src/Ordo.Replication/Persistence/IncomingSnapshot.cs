using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>A snapshot that is being received. Each part is written and loaded as it arrives.</summary>
internal sealed class IncomingSnapshot(SnapshotWriter writer, ModuleSet modules) : IDisposable
{
    private readonly StateSnapshotLoader _loader = new(modules);

    public ulong LastIncludedIndex => writer.LastIncludedIndex;

    /// <summary>The byte offset in the snapshot at which the next part begins.</summary>
    public long NextOffset => writer.Length;

    /// <summary>Writes a part. After the last part, makes the snapshot durable and returns its state.</summary>
    public OrdoState? AcceptPart(SnapshotPart part)
    {
        writer.Write(part.Bytes.Span);
        _loader.LoadChunk(part.Bytes.Span);
        if (!part.IsLast)
        {
            return null;
        }

        // Verify before committing, so that an unreadable snapshot never replaces a valid one.
        var state = _loader.Complete();
        writer.Commit();
        return state;
    }

    public void Dispose() => writer.Dispose();
}
