using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Records how far the state machine has applied the log. It holds the position and cluster time of the last applied
/// command, and a running hash of all command results.
/// </summary>
/// <param name="AppliedVolume">See <see cref="OrdoState.AppliedVolume"/>.</param>
internal readonly record struct ApplyProgressRow(
    ulong LastAppliedPosition,
    long ClusterTimeMs,
    ulong ResultChainHash,
    ulong AppliedVolume = 0
) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)CoreRecordKind.ApplyProgress);
        writer.WriteUInt64(LastAppliedPosition);
        writer.WriteUInt64((ulong)ClusterTimeMs);
        writer.WriteUInt64(ResultChainHash);
        writer.WriteUInt64(AppliedVolume);
    }

    public static ApplyProgressRow Read(ref ByteReader reader)
    {
        var row = new ApplyProgressRow(
            reader.ReadUInt64(),
            (long)reader.ReadUInt64(),
            reader.ReadUInt64(),
            reader.ReadUInt64()
        );
        if (
            row.LastAppliedPosition > StateSnapshot.MaxCounter
            || row.ClusterTimeMs is < 0 or > CommandCodec.MaxUnixTimeMs
        )
        {
            reader.MarkFailed();
        }

        return row;
    }
}
