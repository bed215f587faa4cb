using System.Collections.Concurrent;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Maps a stream offset to an offset in a file.</summary>
internal readonly record struct ProgressCheckpoint(long StreamOffset, int FileIndex, long FileOffset, long FileSize)
{
    /// <summary>Converts an acknowledged stream offset to the number of acknowledged bytes of the file.</summary>
    public long GetAckedBytes(long ackedOffset) => long.Min(FileSize, FileOffset + ackedOffset - StreamOffset);
}

/// <summary>Derives the progress of the current file from the acknowledged stream offset.</summary>
/// <remarks>The file worker adds checkpoints, and the event loop consumes them.</remarks>
internal sealed class ProgressTracker
{
    private readonly ConcurrentQueue<ProgressCheckpoint> _checkpoints = new();
    private ProgressCheckpoint _lastAckedCheckpoint;

    public void Add(ProgressCheckpoint checkpoint) => _checkpoints.Enqueue(checkpoint);

    /// <summary>Returns the latest acknowledged checkpoint and discards the earlier ones.</summary>
    public ProgressCheckpoint AdvanceTo(long ackedOffset)
    {
        while (_checkpoints.TryPeek(out var next) && next.StreamOffset <= ackedOffset)
        {
            _checkpoints.TryDequeue(out _lastAckedCheckpoint);
        }

        return _lastAckedCheckpoint;
    }
}
