using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Marks a message that replicas must not apply.</summary>
internal readonly record struct SkippedMessageRow(long Offset, ulong OwnerUserId)
    : IStateRecord,
        IComparable<SkippedMessageRow>
{
    public Charge Charge => new(QuotaResource.Consumers, OwnerUserId, TopicFootprint.PerSkippedMessage);

    public int CompareTo(SkippedMessageRow other) => Offset.CompareTo(other.Offset);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.SkippedMessage);
        writer.WriteUInt64((ulong)Offset);
        if (OwnerUserId != 0)
        {
            writer.WriteVarUInt64(OwnerUserId);
        }
    }
}
