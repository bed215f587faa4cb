using System;
using System.Collections;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>The data of a complete checkpoint, in the parts in which it was uploaded.</summary>
/// <remarks>A client can upload very many small parts, so reading one part must not copy or visit the others.</remarks>
public sealed class CheckpointPartCollection : IReadOnlyList<ReadOnlyMemory<byte>>
{
    private readonly Checkpoint _checkpoint;

    internal CheckpointPartCollection(Checkpoint checkpoint) => _checkpoint = checkpoint;

    public int Count => _checkpoint.PartRecords.Count;

    /// <summary>The size of the data in all parts.</summary>
    public long TotalBytes => _checkpoint.SizeBytes - ((long)Count * Checkpoint.PartHeaderBytes);

    public ReadOnlyMemory<byte> this[int index] => _checkpoint.PartRecords[index].AsMemory(Checkpoint.PartHeaderBytes);

    public IEnumerator<ReadOnlyMemory<byte>> GetEnumerator() =>
        Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
