using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>A table of exactly one row. A resource, such as a sequence, derives from it.</summary>
internal class StoredRow<TRow> : IDeletable
    where TRow : struct, IStateRecord
{
    private RecordTracker? _tracker;
    private TRow _row;

    public StoredRow(RecordTracker tracker, in TRow row)
    {
        _tracker = tracker;
        _row = row;
        tracker.Add(row);
    }

    public ref readonly TRow Row => ref _row;

    protected RecordTracker Tracker => _tracker ?? throw new UnreachableException($"The row {_row} was deleted.");

    public void Update(in TRow row) => Tracker.Replace(ref _row, row);

    public virtual void Delete()
    {
        Tracker.Remove(_row);
        _tracker = null;
    }
}

internal interface IDeletable
{
    /// <summary>Removes the records of this object from the state.</summary>
    void Delete();
}
