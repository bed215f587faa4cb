using System.Collections.Generic;

namespace Ordo.StateMachine;

/// <summary>Read-only access to the sequences.</summary>
public interface ISequencesView
{
    int Count { get; }

    /// <summary>How many sequences are suspended. See <see cref="Suspension"/>.</summary>
    int SuspendedCount { get; }

    /// <summary>
    /// Whether a new sequence starts suspended, because the restored backup may lack a name that is in use. Requests
    /// for IDs then create no sequence. This is always true while a sequence is suspended.
    /// </summary>
    bool AreNewNamesSuspended { get; }

    /// <summary>
    /// The time of the backup whose restore began the suspension, in Unix milliseconds. Later numbers may be
    /// missing. Null if nothing is suspended.
    /// </summary>
    long? BackupTimeMs { get; }

    /// <summary>
    /// The IDs of the files with newer numbers that a restore has exported. A resume must have all these files. The
    /// list is empty once new names have resumed.
    /// </summary>
    IReadOnlyList<string> AwaitedExports { get; }

    /// <summary>Whether a request for IDs may create its sequence.</summary>
    bool IsAutoCreateEnabled { get; }

    /// <summary>
    /// Finds a sequence. If the sequence has a register, the reported last ID comes from the latest period that has
    /// issued a number.
    /// </summary>
    bool TryGet(string name, out SequenceState info);

    /// <summary>
    /// Finds the IDs that were issued for an idempotency key. Returns false if the key is unknown, or has expired by
    /// the cluster time <paramref name="timeMs"/>. The key of a document number does not expire before it is trimmed.
    /// </summary>
    bool TryGetIdempotencyKeyInfo(string name, string key, long timeMs, out IdempotencyKeyInfo info);

    /// <summary>Returns what a valid <see cref="AdvanceSequenceCommand"/> would return now, ignoring quotas.</summary>
    CommandResult PreviewAdvance(string name, string afterNumber);

    /// <summary>Returns the sequences whose names follow <paramref name="after"/>, in ordinal order.</summary>
    IReadOnlyList<SequenceState> List(string after, int limit);

    /// <summary>Works like <see cref="List"/>, but reads each item only when it is needed.</summary>
    IEnumerable<SequenceState> EnumerateAfter(string after);

    /// <summary>Returns the names of the sequences that are deleted but not purged, in ordinal order.</summary>
    IEnumerable<string> EnumerateDeletedNames(string after = "");

    /// <summary>Returns what is remembered of a deleted sequence, or null if there is no such name.</summary>
    DeletedName? FindDeleted(string name);

    /// <summary>Returns the start of the hour in which a sequence was last used, in Unix milliseconds.</summary>
    /// <remarks>
    /// A use is a successful request for numbers, also a replayed one, or a creation, void, advance, resume or restore.
    /// </remarks>
    /// <returns>Null if the sequence does not exist, or the cluster is at feature level 1.</returns>
    long? FindLastUseMs(string name);

    /// <summary>Returns the highest ID that a deleted sequence may not issue again, or null if none is known.</summary>
    long? FindLastIdOfDeleted(string name);
}

/// <summary>What the cluster remembers of a deleted sequence.</summary>
/// <param name="NextId">The ID after the last known one, or null if no single ID can continue the sequence.</param>
/// <param name="MustBeNamed">Whether a restore may have lost later IDs, so that a resume must confirm that ID.</param>
public readonly record struct DeletedName(long? NextId, bool MustBeNamed);

/// <summary>Adds the sequences to <see cref="IStateView"/>.</summary>
public static class SequencesViewExtensions
{
    extension(IStateView state)
    {
        public ISequencesView Sequences => state.GetView<ISequencesView>();
    }
}
