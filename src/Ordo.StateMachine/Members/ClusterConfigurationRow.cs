using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Who takes part, as it was last ordered: bytes that say something to the members, and nothing here.
/// </summary>
internal readonly record struct ClusterConfigurationRow(ReadOnlyMemory<byte> Bytes) : IStateRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RecordKind.ClusterConfiguration);
        writer.WriteBytes(Bytes.Span);
    }
}

/// <summary>The last part of an image, once members came or went.</summary>
internal sealed class ClusterConfigurationSnapshotSection(ClusterConfigurationRow row) : ISnapshotSection
{
    public RecordKind FirstRecordKind => RecordKind.ClusterConfiguration;

    public void WriteTo(StateSnapshotWriter writer) => writer.WriteRecord(row);
}
