using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>A table of rows in insertion order. Other indexes can refer to its nodes.</summary>
/// <remarks>Use the inherited members only to read. <c>ModuleIsolationTests</c> checks this.</remarks>
internal sealed class RowList<TRow>(Ledger ledger) : LinkedList<TRow>
    where TRow : struct, IStateRecord
{
    private readonly Ledger _ledger = ledger;

    public static void Update(LinkedListNode<TRow> node, in TRow row) =>
        GetList(node)._ledger.Replace(ref node.ValueRef, row);

    public static void Delete(LinkedListNode<TRow> node)
    {
        var list = GetList(node);
        list.Remove(node);
        list._ledger.Remove(node.Value);
    }

    public LinkedListNode<TRow> Append(in TRow row)
    {
        _ledger.Add(row);
        return AddLast(row);
    }

    /// <summary>Moves a node here from another list with the same ledger.</summary>
    public void MoveToEnd(LinkedListNode<TRow> node)
    {
        GetList(node).Remove(node);
        AddLast(node);
    }

    private static RowList<TRow> GetList(LinkedListNode<TRow> node) => (RowList<TRow>)node.List!;
}
