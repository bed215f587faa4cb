using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// One record of the state, such as a sequence or a user. The state is hashed and written to snapshots one record at a
/// time. Equal records must encode to equal bytes.
/// </summary>
internal interface IStateRecord
{
    /// <summary>What the record counts against a quota.</summary>
    Charge Charge { get; }

    /// <summary>Writes one byte for the kind of the record within its module, and then the fields.</summary>
    void WriteTo(ByteWriter writer);
}

/// <summary>Records that a module has captured for a snapshot. They are written on another thread.</summary>
internal interface ISnapshotPart
{
    void WriteTo(StateSnapshotWriter writer);
}

/// <summary>Holds copies of a module's records for a snapshot.</summary>
/// <param name="order">Sorts the rows on the thread that writes them. Null keeps the order of the array.</param>
internal sealed class RowsSnapshotPart<TRow>(TRow[] rows, Comparison<TRow>? order = null) : ISnapshotPart
    where TRow : struct, IStateRecord
{
    public void WriteTo(StateSnapshotWriter writer)
    {
        if (order is not null)
        {
            Array.Sort(rows, order);
        }

        writer.WriteRecords(rows);
    }
}
