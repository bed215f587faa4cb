using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>The whole state at one position, for a snapshot. One thread at a time may use it.</summary>
/// <remarks>
/// Capturing copies small rows and shares what is immutable: another thread writes the image while the state goes on.
/// </remarks>
public sealed class StateSnapshot
{
    /// <summary>The format version of snapshots. This is the only version that is written or read.</summary>
    public const byte FormatVersion = 8;

    /// <summary>
    /// The size from which on a chunk is handed out: enough for one efficient write, and still in cache.
    /// </summary>
    public const int TargetChunkSizeBytes = 64 * 1024;

    private readonly ApplyProgressRow _applyProgress;
    private readonly LastAppliedCommandRow[] _lastAppliedCommands;
    private readonly List<ISnapshotSection> _sections;

    internal StateSnapshot(
        StateHash hash,
        ApplyProgressRow progress,
        LastAppliedCommandRow[] origins,
        List<ISnapshotSection> sections
    )
    {
        Hash = hash;
        _applyProgress = progress;
        _lastAppliedCommands = origins;
        _sections = sections;
        sections.Sort(static (x, y) => x.FirstRecordKind.CompareTo(y.FirstRecordKind));
    }

    public ulong Position => _applyProgress.LastAppliedPosition;

    public long ClusterTimeMs => _applyProgress.ClusterTimeMs;

    public StateHash Hash { get; }

    /// <summary>Writes the image in chunks that are valid only during the call, and verifies it on the way.</summary>
    /// <exception cref="StateCorruptException">
    /// The records do not fit the hash. The image has no end then: nothing accepts it.
    /// </exception>
    public void VerifyAndWriteInChunks(Action<ReadOnlySpan<byte>> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        var writer = new StateSnapshotWriter(sink);
        writer.WriteRawByte(FormatVersion);
        WriteRecords(writer);
        ThrowIfContentHashDiffers(writer.RecordHashSum);
        writer.WriteEndRecordAndFlush();
    }

    /// <summary>The sum of the hashes of all records, computed from scratch: about 0.1 s for a million keys.</summary>
    public ulong RecomputeContentHash()
    {
        var writer = new StateSnapshotWriter(sink: null);
        WriteRecords(writer);
        return writer.RecordHashSum;
    }

    /// <summary>Compares the hash maintained command by command with a full recomputation (INVARIANTS 3).</summary>
    public void VerifyContentHash() => ThrowIfContentHashDiffers(RecomputeContentHash());

    private void WriteRecords(StateSnapshotWriter writer)
    {
        writer.WriteRecord(_applyProgress);
        foreach (ref readonly var origin in _lastAppliedCommands.AsSpan())
        {
            writer.WriteRecord(origin);
        }

        foreach (var section in _sections)
        {
            section.WriteTo(writer);
        }
    }

    private void ThrowIfContentHashDiffers(ulong recomputed)
    {
        if (recomputed != Hash.ContentHash)
        {
            throw new StateCorruptException(
                $"The state at position {Position} does not fit its hash: this member's memory changed by itself. "
                    + "Let it recover from its last snapshot and its peers, and test the machine's memory."
            );
        }
    }
}

/// <summary>
/// The state, or an image of it, does not fit its hash. The member stops, and recovers from a snapshot or its peers.
/// </summary>
public sealed class StateCorruptException(string message) : Exception(message);
