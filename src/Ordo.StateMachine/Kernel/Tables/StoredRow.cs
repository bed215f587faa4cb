using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>A table of exactly one row. A resource, such as a sequence, derives from it.</summary>
internal class StoredRow<TRow> : IDeletable
    where TRow : struct, IStateRecord
{
    private Ledger? _ledger;
    private TRow _row;

    public StoredRow(Ledger ledger, in TRow row)
    {
        _ledger = ledger;
        _row = row;
        ledger.Add(row);
    }

    public ref readonly TRow Row => ref _row;

    protected Ledger Ledger => _ledger ?? throw new UnreachableException($"The row {_row} was deleted.");

    public void Update(in TRow row) => Ledger.Replace(ref _row, row);

    public virtual void Delete()
    {
        Ledger.Remove(_row);
        _ledger = null;
    }
}

internal interface IDeletable
{
    /// <summary>Removes the records of this object from the state.</summary>
    void Delete();
}
