using Ordo.Replication;
using Ordo.Storage;

namespace Ordo.Server.Runtime;

/// <summary>Provides the snapshots of a running member as backups. Any thread may use it.</summary>
internal sealed class BackupSource(SnapshotStore snapshots, EventLoopInbox inbox)
{
    private TaskCompletionSource<bool> _nextSave = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _writeCount;

    /// <summary>Whether a backup is being written, and so keeps the files of a snapshot on the disk.</summary>
    public bool IsWriting => Volatile.Read(ref _writeCount) > 0;

    /// <summary>Passes the result of a snapshot job to the member, and then to the backups that wait for it.</summary>
    public void ReportJobResult(MemberInput result)
    {
        inbox.Post(result);
        if (result is SnapshotSavedInput or SnapshotInstalledInput)
        {
            var save = Interlocked.Exchange(ref _nextSave, new(TaskCreationOptions.RunContinuationsAsynchronously));
            save.SetResult(result is not SnapshotSavedInput { Succeeded: false });
        }
    }

    /// <summary>Ensures that the latest snapshot includes everything that the member has applied so far.</summary>
    /// <returns>False if the member is stopping or overloaded, or cannot save a snapshot.</returns>
    public async Task<bool> TrySaveSnapshotAsync(CancellationToken cancellation)
    {
        var response = new TaskCompletionSource<LocalMemberInfo?>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (
            !inbox.TryPostRequest(new MemberInfoRequest(response))
            || await response.Task.WaitAsync(cancellation) is not { } member
        )
        {
            return false;
        }

        // The first save that ends may have begun too early.
        while (true)
        {
            var nextSave = Volatile.Read(ref _nextSave).Task;
            if (snapshots.Latest?.LastIncludedIndex >= member.AppliedIndex.Value)
            {
                return true;
            }

            inbox.Post(new SnapshotDueInput(IsImmediate: true));
            if (!await nextSave.WaitAsync(cancellation))
            {
                return false;
            }
        }
    }

    /// <summary>Writes the latest snapshot, whose files are kept until this method returns.</summary>
    /// <exception cref="InvalidDataException">A file is damaged. The member repairs it if it needs it.</exception>
    public void Write(
        Guid clusterId,
        int member,
        DateTimeOffset time,
        HashSet<string> omittedFiles,
        Action<ReadOnlyMemory<byte>> sink
    )
    {
        using var hold = snapshots.TryHoldLatest() ?? throw new InvalidOperationException("There is no snapshot.");
        Interlocked.Increment(ref _writeCount);
        try
        {
            var manifest = new BackupManifest(clusterId, member, time, hold.Manifest);
            foreach (var chunk in BackupArchive.Encode(manifest, snapshots, omittedFiles))
            {
                sink(chunk);
            }
        }
        catch (CorruptSnapshotException damage)
        {
            var summary = damage.MessageWithoutAdvice;
            if (snapshots.Latest!.Files.Any(file => file.Path == damage.FileName))
            {
                inbox.Post(damage.IsHistory ? new HistoryDamagedInput(summary) : new DiskCorruptionFoundInput(summary));
            }

            throw new InvalidDataException(summary, damage);
        }
        finally
        {
            Interlocked.Decrement(ref _writeCount);
        }
    }
}
