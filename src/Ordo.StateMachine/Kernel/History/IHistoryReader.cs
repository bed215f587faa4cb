using System;
using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Reads items of the history, including deleted ones whose space has not been reclaimed yet.</summary>
/// <remarks>
/// A read that fails must throw <see cref="HistoryReadException"/>. If it reported the item as absent, a document could
/// get a second number.
/// </remarks>
public interface IHistoryReader
{
    /// <summary>Returns the item that was stored last under a key, or null if there is none.</summary>
    HistoryItem? Find(HistoryTable table, HistoryKey key);

    /// <summary>Looks up at most 64 keys. Bit i of the result is set if the key at index i has an item.</summary>
    ulong FindPresent(HistoryTable table, ReadOnlySpan<HistoryKey> keys)
    {
        var present = 0UL;
        for (var i = 0; i < keys.Length; i++)
        {
            present |= Find(table, keys[i]) is null ? 0 : 1UL << i;
        }

        return present;
    }

    /// <summary>
    /// Lazily reads the records or messages of one partition. The first result is the record at
    /// <paramref name="start"/>, or else the nearest one in the direction of the scan.
    /// </summary>
    IEnumerable<HistoryItem> Scan(HistoryTable table, HistoryKey start, bool isDescending);

    /// <summary>Lazily reads a whole table in the order of its keys.</summary>
    IEnumerable<HistoryItem> ReadAll(HistoryTable table);
}

/// <summary>
/// The history is damaged or unreadable. If <see cref="OrdoState.Apply"/> has thrown this exception, the command may be
/// half applied, and the state must be discarded.
/// </summary>
public sealed class HistoryReadException(string message, Exception? inner = null) : Exception(message, inner);
