using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>A point-in-time copy of the working state. Only one thread at a time may use it.</summary>
/// <remarks>
/// Capturing copies small rows and shares what is immutable, so another thread can write the snapshot while the state
/// applies more commands. The format is described in <c>docs/internals/formats.md</c>.
/// </remarks>
public sealed class StateSnapshot
{
    /// <summary>
    /// The version of the overall snapshot layout. Each section has a separate version for its records.
    /// </summary>
    public const byte FormatVersion = 25;

    /// <summary>
    /// The number of buffered bytes at which the snapshot writer outputs a chunk. This size allows efficient writes,
    /// and still fits in the CPU cache.
    /// </summary>
    public const int TargetChunkSizeBytes = 64 * 1024;

    /// <summary>The kind of the record that starts a section.</summary>
    internal const byte SectionHeaderKind = 0;

    /// <summary>The kind of the record that ends the snapshot.</summary>
    internal const byte EndKind = 255;

    /// <summary>
    /// The highest log position or topic offset that a snapshot may contain. No cluster gets near it, and counting on
    /// from it cannot overflow.
    /// </summary>
    internal const long MaxCounter = 1_000_000_000_000_000_000;

    private readonly List<(string Name, byte Version, List<ISnapshotPart> Parts)> _sections = [];

    internal StateSnapshot(OrdoState state)
    {
        Position = state.Position;
        Hash = state.Hash;
        foreach (var module in state.Registry.Modules)
        {
            var parts = new List<ISnapshotPart>();
            module.CaptureSnapshot(parts);
            _sections.Add((module.SectionName, module.SectionVersion, parts));
        }
    }

    public ulong Position { get; }

    public StateHash Hash { get; }

    /// <summary>
    /// Writes the snapshot and verifies its hash. Each chunk is valid only until <paramref name="sink"/> returns.
    /// </summary>
    /// <exception cref="StateCorruptException">
    /// The records do not match the hash. The end record is then not written, so the output cannot be loaded.
    /// </exception>
    public void WriteTo(Action<ReadOnlySpan<byte>> sink)
    {
        ArgumentNullException.ThrowIfNull(sink);
        var writer = new StateSnapshotWriter(sink);
        writer.WriteRawByte(FormatVersion);
        WriteSections(writer);
        ThrowIfContentHashDiffers(writer.RecordHashSum);
        writer.Complete();
    }

    /// <summary>Computes the sum of the hashes of all records.</summary>
    private ulong RecomputeContentHash()
    {
        var writer = new StateSnapshotWriter(sink: null);
        WriteSections(writer);
        return writer.RecordHashSum;
    }

    /// <summary>Compares the incrementally maintained content hash with a full recomputation.</summary>
    /// <exception cref="StateCorruptException">The two differ.</exception>
    public void VerifyContentHash() => ThrowIfContentHashDiffers(RecomputeContentHash());

    private void WriteSections(StateSnapshotWriter writer)
    {
        foreach (var (name, version, parts) in _sections)
        {
            writer.BeginSection(name, version);
            parts.ForEach(part => part.WriteTo(writer));
        }
    }

    private void ThrowIfContentHashDiffers(ulong recomputed)
    {
        if (recomputed != Hash.ContentHash)
        {
            throw new StateCorruptException(
                $"The state at position {Position} does not match its hash, so this member's memory is corrupt. "
                    + "Restart the member to recover from its last snapshot and its peers, and test the "
                    + "machine's memory."
            );
        }
    }
}

/// <summary>
/// The state or a snapshot does not match its hash. The member stops, and recovers from a snapshot or its peers.
/// </summary>
public sealed class StateCorruptException(string message) : Exception(message);

/// <summary>Another version of Ordo wrote the snapshot, and this version cannot read it.</summary>
public sealed class SnapshotFormatException(string message) : Exception(message);
