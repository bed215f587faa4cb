using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>A table of rows in insertion order. Other indexes can refer to its nodes.</summary>
/// <remarks>
/// Use the inherited members only to read. A change through them would bypass the tracker, and the content hash would
/// be wrong. <c>ModuleIsolationTests</c> checks this.
/// </remarks>
internal sealed class RowList<TRow>(RecordTracker tracker) : LinkedList<TRow>
    where TRow : struct, IStateRecord
{
    private readonly RecordTracker _tracker = tracker;

    public static void Update(LinkedListNode<TRow> node, in TRow row) =>
        GetList(node)._tracker.Replace(ref node.ValueRef, row);

    public static void Delete(LinkedListNode<TRow> node)
    {
        var list = GetList(node);
        list.Remove(node);
        list._tracker.Remove(node.Value);
    }

    public LinkedListNode<TRow> Append(in TRow row)
    {
        _tracker.Add(row);
        return AddLast(row);
    }

    /// <summary>Moves a node here from another list with the same tracker.</summary>
    public void MoveToEnd(LinkedListNode<TRow> node)
    {
        GetList(node).Remove(node);
        AddLast(node);
    }

    private static RowList<TRow> GetList(LinkedListNode<TRow> node) => (RowList<TRow>)node.List!;
}
