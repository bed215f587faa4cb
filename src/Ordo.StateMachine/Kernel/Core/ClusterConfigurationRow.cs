using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The cluster configuration that was applied last. The state machine does not interpret the bytes.</summary>
internal readonly record struct ClusterConfigurationRow(ReadOnlyMemory<byte> Bytes) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.ClusterConfiguration);
        writer.WriteBytes(Bytes.Span);
    }
}
