namespace Ordo.StateMachine;

/// <summary>A table of at most one row.</summary>
internal sealed class OptionalRow<TRow>(RecordTracker tracker)
    where TRow : struct, IStateRecord
{
    private StoredRow<TRow>? _stored;

    public TRow? Row => _stored?.Row;

    public void Set(TRow? row)
    {
        _stored?.Delete();
        _stored = row is { } added ? new StoredRow<TRow>(tracker, added) : null;
    }

    public ISnapshotPart CaptureSnapshot() => new RowsSnapshotPart<TRow>(Row is { } row ? [row] : []);
}
