using System;

namespace Ordo.StateMachine;

/// <summary>
/// The sessions that were captured for a snapshot, least recently used first. The session records are copies. The
/// responses are immutable, so the snapshot shares them with the live state.
/// </summary>
internal sealed class SessionsSnapshotPart(SessionsSnapshotPart.SessionSnapshotEntry[] rows, StoredResponse[] responses)
    : ISnapshotPart
{
    /// <summary>Writes each session, followed by its responses in the order of their request numbers.</summary>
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
