using System.Collections.Concurrent;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Up to a place of the stream, so much of a file has been written into it.</summary>
internal readonly record struct ProgressCheckpoint(long StreamOffset, int FileIndex, long FileOffset, long FileSize)
{
    /// <summary>How many of its bytes are acknowledged, once so much of the stream is.</summary>
    public long GetAckedBytes(long ackedOffset) => long.Min(FileSize, FileOffset + ackedOffset - StreamOffset);
}

/// <summary>Tells which file is on its way, from how much of the stream is acknowledged.</summary>
/// <remarks>The thread of the files adds marks, the loop asks.</remarks>
internal sealed class ProgressTracker
{
    private readonly ConcurrentQueue<ProgressCheckpoint> _checkpoints = new();
    private ProgressCheckpoint _lastAckedCheckpoint;

    public void Add(ProgressCheckpoint checkpoint) => _checkpoints.Enqueue(checkpoint);

    /// <summary>The last mark that is acknowledged; those before it are forgotten.</summary>
    public ProgressCheckpoint AdvanceTo(long ackedOffset)
    {
        while (_checkpoints.TryPeek(out var next) && next.StreamOffset <= ackedOffset)
        {
            _checkpoints.TryDequeue(out _lastAckedCheckpoint);
        }

        return _lastAckedCheckpoint;
    }
}
