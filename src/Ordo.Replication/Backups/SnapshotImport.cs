using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Copies the files of another cluster's snapshot to a disk that has none, and opens their history.</summary>
/// <remarks>Disposing of it closes the history, and leaves the files.</remarks>
public sealed class SnapshotImport(IDisk disk, HistoryStoreFactory openStore) : IDisposable
{
    private IHistoryStore? _store;

    /// <summary>
    /// The store that holds the copied files. No manifest lists them yet, so no member would load them as a snapshot.
    /// </summary>
    internal SnapshotStore Snapshots { get; } = SnapshotStore.Open(disk, identity: default);

    /// <param name="read">Returns the content of a file. It is called for one file after another.</param>
    /// <param name="onProgress">Receives the number of bytes that have been copied.</param>
    /// <exception cref="InvalidDataException">A file does not match its checksum.</exception>
    public void CopyFiles(
        IReadOnlyList<SnapshotFile> files,
        Func<SnapshotFile, IEnumerable<ReadOnlyMemory<byte>>> read,
        Action<long>? onProgress
    )
    {
        var totalBytes = files.Sum(file => file.SizeBytes);
        if (totalBytes > disk.FreeBytes)
        {
            throw new IOException(
                $"The data needs {totalBytes:N0} bytes, but '{disk}' has {disk.FreeBytes:N0} free.",
                new DiskFullException($"{disk}")
            );
        }

        var copiedBytes = 0L;
        foreach (var file in files)
        {
            Backup.RequireIntact(Snapshots.AddFile(file.Name, writer => Copy(file, writer)) == file);
        }

        void Copy(SnapshotFile file, SnapshotWriter writer)
        {
            foreach (var chunk in read(file))
            {
                writer.Write(chunk.Span);
                copiedBytes += chunk.Length;
                onProgress?.Invoke(copiedBytes);
            }
        }
    }

    /// <summary>Opens copied files as the history of a state. Call this method only once.</summary>
    /// <exception cref="HistoryReadException">The files are not a valid history.</exception>
    public void AttachHistory(OrdoState state, IReadOnlyList<SnapshotFile> files)
    {
        _store = openStore(Snapshots, files);
        state.History.AttachStore(_store);
    }

    public void Dispose()
    {
        _store?.Dispose();
        _store = null;
    }
}
