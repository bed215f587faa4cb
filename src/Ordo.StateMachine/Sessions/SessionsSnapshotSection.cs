using System;

namespace Ordo.StateMachine;

/// <summary>
/// The sessions, the longest idle first, and their answers at one position. Rows are copies, answers are shared.
/// </summary>
internal sealed class SessionsSnapshotSection(
    SessionsSnapshotSection.SessionSnapshotEntry[] rows,
    StoredResponse[] responses
) : ISnapshotSection
{
    public RecordKind FirstRecordKind => RecordKind.Session;

    /// <summary>Writes each session and behind it its answers by number.</summary>
    public void WriteTo(StateSnapshotWriter writer)
    {
        var index = 0;
        foreach (ref readonly var row in rows.AsSpan())
        {
            writer.WriteRecord(row.Session);
            foreach (var response in responses.AsSpan(index, row.ResponseCount))
            {
                writer.WriteRecord(response.Bytes, row.Session.Id);
            }

            index += row.ResponseCount;
        }
    }

    internal readonly record struct SessionSnapshotEntry(SessionRow Session, int ResponseCount);
}
