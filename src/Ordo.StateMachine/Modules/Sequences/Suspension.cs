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

    /// <summary>
    /// The sequence issues no numbers until an operator resumes it. Its counter does not include any numbers that were
    /// issued after the backup.
    /// </summary>
    Suspended = 1,

    /// <summary>
    /// The sequence is suspended, and the operator must name it explicitly to resume it.
    /// <see cref="ResumeEvidence.Omitted"/> is rejected.
    /// </summary>
    /// <remarks>
    /// This happens if the backup was taken while the sequence was still suspended after an earlier restore. For
    /// example, Monday's backup is restored on Wednesday. A new backup is taken before the sequence has resumed, and is
    /// restored too. That backup is from Wednesday, but its counter is from Monday. An operator who accounts only for
    /// the numbers since Wednesday would miss those of Tuesday.
    /// </remarks>
    MustBeNamed = 2,
}

/// <summary>
/// Records that new names are suspended, which means that a newly created sequence starts suspended. A restore adds
/// this record, and <see cref="ResumeNewNamesCommand"/> removes it.
/// </summary>
/// <param name="Suspension">The suspension with which a new sequence starts.</param>
/// <param name="BackupTimeMs">See <see cref="ISequencesView.BackupTimeMs"/>.</param>
/// <param name="AwaitedExports">
/// <see cref="ISequencesView.AwaitedExports"/>, separated by spaces. Only a restore sets it, at feature level 2.
/// </param>
internal readonly record struct SuspendedNamesRow(
    Suspension Suspension,
    long BackupTimeMs,
    string? AwaitedExports = null
) : IStateRecord
{
    public Charge Charge => Charge.None;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)SequenceRecordKind.SuspendedNames);
        writer.WriteByte((byte)Suspension);
        writer.WriteVarUInt64((ulong)BackupTimeMs);
        if (AwaitedExports is not null)
        {
            writer.WriteString(AwaitedExports);
        }
    }

    public static bool TryRead(ref ByteReader reader, out SuspendedNamesRow row)
    {
        row = new SuspendedNamesRow(
            (Suspension)reader.ReadByte(),
            (long)reader.ReadVarUInt64(),
            reader.RemainingBytes > 0 ? reader.ReadString() : null
        );
        return !reader.HasFailed
            && row.Suspension is Suspension.Suspended or Suspension.MustBeNamed
            && row.BackupTimeMs is >= 0 and <= CommandCodec.MaxUnixTimeMs;
    }
}
