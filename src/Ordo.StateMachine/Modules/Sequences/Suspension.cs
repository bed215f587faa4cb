using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Whether a sequence may issue numbers. A restore suspends every sequence, because the backup may lack numbers that
/// are in use.
/// </summary>
public enum Suspension : byte
{
    /// <summary>The sequence is active.</summary>
    None = 0,

    /// <summary>The sequence may lack the numbers that were issued after the restored backup.</summary>
    Suspended = 1,

    /// <summary>
    /// The sequence was already suspended in the backup. It may also lack older numbers, so
    /// <see cref="ResumeEvidence.Omitted"/> does not resume it.
    /// </summary>
    MustBeNamed = 2,
}

/// <summary>The state has this record from a restore until new names are resumed.</summary>
/// <param name="Suspension">The suspension with which a new sequence starts.</param>
/// <param name="BackupTimeMs">See <see cref="ISequencesView.BackupTimeMs"/>.</param>
internal readonly record struct SuspendedNamesRow(Suspension Suspension, long BackupTimeMs) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.SuspendedNames);
        writer.WriteByte((byte)Suspension);
        writer.WriteVarUInt64((ulong)BackupTimeMs);
    }

    public static bool TryRead(ref ByteReader reader, out SuspendedNamesRow row)
    {
        row = new SuspendedNamesRow((Suspension)reader.ReadByte(), (long)reader.ReadVarUInt64());
        return !reader.HasFailed
            && row.Suspension is Suspension.Suspended or Suspension.MustBeNamed
            && row.BackupTimeMs is >= 0 and <= CommandCodec.MaxUnixTimeMs;
    }
}
