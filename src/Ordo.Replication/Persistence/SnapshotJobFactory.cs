using System.Collections.Concurrent;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>
/// Creates the jobs that handle snapshots and read the log. The jobs run outside the event loop and the log thread.
/// </summary>
/// <param name="stop">Cancels a running job. A partly written snapshot is discarded.</param>
public sealed class SnapshotJobFactory(
    MemberStorage storage,
    Action<LogIndex> releaseLog,
    Action<MemberInput> report,
    CancellationToken stop = default
)
{
    private readonly ConcurrentDictionary<MemberId, EntriesToRead> _waitingReads = [];
    private volatile bool _isScrubbing;

    /// <summary>Returns the jobs that write snapshots. They must run one at a time and in order.</summary>
    public IEnumerable<Action> GetWriteJobs(MemberEffects effects)
    {
        if (effects.LogToRelease is { } index)
        {
            yield return () =>
            {
                releaseLog(index);
                storage.Snapshots.UnpinBefore(index.Value); // A snapshot is of no use without the entries after it.
            };
        }

        if (effects.SnapshotToSave is { } snapshot)
        {
            yield return () => SaveSnapshot(snapshot);
        }

        if (effects.SnapshotReplyToStore is { } reply)
        {
            yield return () => report(Store(reply));
        }

        foreach (var store in effects.HistoryStoresToClose)
        {
            yield return () => storage.CloseHistoryStore(store);
        }

        if (effects.HistoryStoresToClose.Count > 0 || (effects.ShouldScrub && storage.Snapshots.HasReleasedFiles))
        {
            yield return storage.Snapshots.DeleteUnusedFiles;
        }
    }

    /// <summary>
    /// Returns the jobs that read files. They must run in order, but may overlap the write jobs, so that a long write
    /// does not delay a snapshot transfer.
    /// </summary>
    public IEnumerable<Action> GetReadJobs(MemberEffects effects)
    {
        if (effects.ShouldPurgeHistory)
        {
            yield return storage.RequestHistoryPurge;
        }

        // Only one scrub job is queued at a time, so that they do not pile up on a slow disk.
        if (effects.ShouldScrub && !_isScrubbing)
        {
            _isScrubbing = true;
            var isReclaimUrgent = effects.IsReclaimUrgent;
            yield return () =>
            {
                ReadOrReportCorruption(storage.ScrubNextBatch);
                if (storage.ReclaimHistorySpace(isReclaimUrgent))
                {
                    report(new SnapshotDueInput());
                }

                _isScrubbing = false;
            };
        }

        if (effects.ShouldCheckFiles)
        {
            yield return () => report(new FilesCheckedInput(storage.AreFilesIntact(stop)));
        }

        // Keep only the latest read for each follower. On an unstable link, the leader requests new reads faster than
        // the disk serves them, and the one that matters would wait behind outdated ones.
        foreach (var read in effects.EntriesToRead)
        {
            // If a read for this follower is still waiting, replace it, and let its job perform the new read. That job
            // runs on another thread, and may have just removed the old read. TryUpdate then fails, and the new read
            // needs a job of its own.
            var isReplaced =
                _waitingReads.TryGetValue(read.To, out var outdated)
                && _waitingReads.TryUpdate(read.To, read, outdated);
            if (!isReplaced)
            {
                _waitingReads[read.To] = read;
                yield return () => ReadOrReportCorruption(() => ReadEntries(read.To));
            }
        }

        foreach (var (request, respond) in effects.SnapshotRequestsToServe)
        {
            yield return () =>
            {
                SnapshotReply? reply = null;
                ReadOrReportCorruption(() => reply = Serve(request));
                respond(reply ?? new SnapshotUnavailable());
            };
        }
    }

    /// <summary>
    /// Reads from a file, and notifies the member if the file is corrupt. The member then saves a new snapshot from
    /// memory, which any peer that was waiting for the file fetches instead. Damaged history needs a peer's copy.
    /// </summary>
    private void ReadOrReportCorruption(Action read)
    {
        try
        {
            read();
        }
        catch (CorruptSnapshotException exception) when (exception.IsHistory)
        {
            report(new HistoryDamagedInput(exception.MessageWithoutAdvice));
        }
        catch (CorruptFileException exception)
        {
            report(new DiskCorruptionFoundInput(exception.MessageWithoutAdvice));
        }
    }

    private void SaveSnapshot(SnapshotToSave snapshot)
    {
        try
        {
            storage.SaveSnapshot(snapshot, stop);
        }
        catch (DiskFullException)
        {
            // The log is kept until a later snapshot succeeds.
            report(new SnapshotSavedInput(snapshot.Index, Succeeded: false));
            return;
        }
        catch (HistoryReadException damage)
        {
            storage.Snapshots.DeleteUnusedFiles();
            report(new HistoryDamagedInput(damage.Message));
            report(new SnapshotSavedInput(snapshot.Index, Succeeded: false) { IsHistoryDamaged = true });
            return;
        }

        report(new SnapshotSavedInput(snapshot.Index, Succeeded: true));
    }

    private void ReadEntries(MemberId follower)
    {
        if (
            _waitingReads.TryRemove(follower, out var read)
            && storage.TryReadEntries(read.First, read.Last) is { } entries
        )
        {
            report(new EntriesReadInput(follower, entries));
        }
    }

    private SnapshotReply? Serve(SnapshotRequest request) =>
        request switch
        {
            ManifestRequest { Range: var range } when storage.Snapshots.TryPin(range.Contains) is { } manifest =>
                new ManifestReply(manifest),
            ChunkRequest { Chunk: var chunk } when storage.Snapshots.TryReadChunk(chunk) is { } bytes => new ChunkReply(
                chunk,
                bytes
            ),
            _ => null,
        };

    private MemberInput Store(SnapshotReply reply)
    {
        var snapshots = storage.Snapshots;
        var previous = snapshots.Incoming;
        try
        {
            switch (reply)
            {
                // Accept a snapshot even if it ends at the same index as this member's own. A member with damaged
                // history needs an intact copy, which does not have to be newer.
                case ManifestReply { Manifest: var manifest }
                    when manifest.LastIncludedIndex >= (snapshots.Latest?.LastIncludedIndex ?? 1):
                    snapshots.BeginReceive(manifest);
                    return ContinueOrInstall(isRestart: previous?.Files.SequenceEqual(manifest.Files) == false);
                case ChunkReply data when previous is not null:
                    snapshots.WriteChunk(data.Chunk, data.Bytes.Span);
                    return ContinueOrInstall(isRestart: false);
                default:
                    // The incoming snapshot is obsolete, because this member has meanwhile saved a newer one.
                    return new SnapshotDiscardedInput(IsDiskFull: false);
            }
        }
        catch (DiskFullException)
        {
            snapshots.DiscardUnfinishedSnapshots();
            return new SnapshotDiscardedInput(IsDiskFull: true);
        }
        catch (Exception damage) when (damage is HistoryReadException or CorruptSnapshotException)
        {
            snapshots.DiscardUnfinishedSnapshots();
            var summary = (damage as CorruptSnapshotException)?.MessageWithoutAdvice ?? damage.Message;
            return new SnapshotDiscardedInput(IsDiskFull: false, summary);
        }
    }

    private MemberInput ContinueOrInstall(bool isRestart)
    {
        var manifest = storage.Snapshots.Incoming!;
        if (storage.Snapshots.FindMissingChunk(stop) is { } missing)
        {
            var progress = new SnapshotTransferProgress(storage.Snapshots.ReceivedBytes, manifest.TotalBytes);
            return new SnapshotReplyStoredInput(missing, progress, isRestart);
        }

        return new SnapshotInstalledInput(
            new LogIndex(manifest.LastIncludedIndex),
            new Term(manifest.LastIncludedTerm),
            storage.InstallIncomingSnapshot(stop)
        );
    }
}
