using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>An application's state, which a client uploads in parts. The parts are in the history.</summary>
/// <param name="Id">The log position of the first part. Unlike the client's upload ID, it is unique.</param>
/// <param name="LastCoveredOffset">The last message that the state includes, or 0 during the upload.</param>
internal readonly record struct CheckpointRow(
    ulong Id,
    ulong UploadId,
    int PartCount = 0,
    int SizeBytes = 0,
    long LastCoveredOffset = 0
) : IStateRecord
{
    public Charge Charge => Charge.None;

    /// <summary>The name under which the history stores the parts.</summary>
    public string Scope => $"checkpoint/{Id}";

    public static CheckpointRow Read(ref ByteReader reader) =>
        new(
            reader.ReadVarUInt64(),
            reader.ReadUInt64(),
            reader.ReadBoundedVarInt32(TopicRules.MaxCheckpointParts),
            reader.ReadBoundedVarInt32(TopicRules.MaxCheckpointBytes),
            reader.ReadVarInt64()
        );

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)TopicRecordKind.Checkpoint);
        writer.WriteVarUInt64(Id);
        writer.WriteUInt64(UploadId);
        writer.WriteVarUInt64((ulong)PartCount);
        writer.WriteVarUInt64((ulong)SizeBytes);
        writer.WriteVarInt64(LastCoveredOffset);
    }
}
