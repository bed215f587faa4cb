using System.Collections.Concurrent;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>
/// Records which file, and which offset in that file, corresponds to an offset in the session's stream.
/// </summary>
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

    /// <summary>
    /// Returns the last checkpoint at or before the acknowledged stream offset, and discards the earlier checkpoints.
    /// </summary>
    public ProgressCheckpoint AdvanceTo(long ackedOffset)
    {
        while (_checkpoints.TryPeek(out var next) && next.StreamOffset <= ackedOffset)
        {
            _checkpoints.TryDequeue(out _lastAckedCheckpoint);
        }

        return _lastAckedCheckpoint;
    }
}
