using System.Buffers;
using System.Collections.Concurrent;

namespace Ordo.Transfer.Storage;

/// <summary>The result of storing a file.</summary>
/// <param name="StoredName">The final name, or null if the write failed.</param>
internal readonly record struct FileWriteResult(long SessionId, string? StoredName, string? Error);

/// <summary>
/// Writes stop-and-wait files on a separate thread, so that a slow disk does not block the event loop.
/// </summary>
/// <remarks>
/// A single thread must submit the requests and read the results. The writer rejects new files and data if the queue
/// would exceed <see cref="MaxQueuedBytes"/>. It always accepts requests to finish or discard a file. It creates a file
/// only on the first request to write or finish that file, so announcing a file causes no disk I/O.
/// </remarks>
internal sealed class BackgroundFileWriter : IDisposable
{
    /// <summary>
    /// The maximum size of the queue in bytes, including the overhead of each request. At 1 GB/s, the queue holds about
    /// 8 ms of data.
    /// </summary>
    public const int MaxQueuedBytes = 8 << 20;

    /// <summary>The estimated memory use of a queued request in bytes, excluding its data and file name.</summary>
    public const int RequestOverheadBytes = 64;

    private readonly Inbox _inbox;
    private readonly Action _onResultAvailable;
    private readonly BlockingCollection<WriteRequest> _requests = [];
    private readonly ConcurrentQueue<FileWriteResult> _results = new();
    private readonly Dictionary<long, PendingFile> _pendingFilesBySessionId = [];
    private readonly Thread _thread;
    private long _queuedBytes;

    /// <summary>Starts the thread.</summary>
    /// <param name="wake">Called on the writer thread when a result is available.</param>
    public BackgroundFileWriter(Inbox inbox, Action wake)
    {
        (_inbox, _onResultAvailable) = (inbox, wake);
        _thread = new Thread(Run) { IsBackground = true, Name = "ordo transfer: files" };
        _thread.Start();
    }

    private enum RequestKind
    {
        Begin,
        Write,
        FinishFile,
        DiscardFile,
        RemoveStalePartialFiles,
    }

    /// <summary>Begins a file.</summary>
    /// <returns>False if the queue is full.</returns>
    public bool TryBeginFile(long sessionId, string name)
    {
        var request = new WriteRequest(RequestKind.Begin, sessionId, name, null, 0);
        if (!HasCapacityFor(request))
        {
            return false;
        }

        Enqueue(request);
        return true;
    }

    /// <summary>Queues a copy of the next bytes of a file. Returns false if the queue is full.</summary>
    public bool TryEnqueueWrite(long sessionId, ReadOnlySpan<byte> bytes)
    {
        var request = new WriteRequest(RequestKind.Write, sessionId, null, null, bytes.Length);
        if (!HasCapacityFor(request))
        {
            return false;
        }

        var copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        Enqueue(request with { Bytes = copy });
        return true;
    }

    /// <summary>
    /// Queues a request to move a complete file to its final name. <see cref="TryDequeueResult"/> returns the outcome.
    /// </summary>
    public void FinishFile(long sessionId, string name) =>
        Enqueue(new WriteRequest(RequestKind.FinishFile, sessionId, name, null, 0));

    /// <summary>
    /// Queues the deletion of a file. The deletion produces no <see cref="FileWriteResult"/>, but a request that was
    /// queued earlier for the same file may still produce a result.
    /// </summary>
    public void DiscardFile(long sessionId) =>
        Enqueue(new WriteRequest(RequestKind.DiscardFile, sessionId, null, null, 0));

    /// <summary>Queues the removal of stale partial files, unless the queue is full.</summary>
    public void QueueStalePartialFileCleanup()
    {
        var request = new WriteRequest(RequestKind.RemoveStalePartialFiles, 0, null, null, 0);
        if (HasCapacityFor(request))
        {
            Enqueue(request);
        }
    }

    public bool TryDequeueResult(out FileWriteResult result) => _results.TryDequeue(out result);

    /// <summary>Completes the queued requests, deletes incomplete files, and waits for the thread to exit.</summary>
    public void Dispose()
    {
        _requests.CompleteAdding();
        _thread.Join();
        _requests.Dispose();
    }

    private void Run()
    {
        foreach (var request in _requests.GetConsumingEnumerable())
        {
            try
            {
                ExecuteRequest(request);
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                FailFile(request.SessionId, exception.Message);
            }
            finally
            {
                ReleaseRequest(request);
            }
        }

        foreach (var sessionId in new List<long>(_pendingFilesBySessionId.Keys))
        {
            DiscardFile(_pendingFilesBySessionId, sessionId);
        }
    }

    private void ExecuteRequest(WriteRequest request)
    {
        if (request.Kind == RequestKind.Begin)
        {
            _pendingFilesBySessionId.Add(request.SessionId, new PendingFile(request.FileName!));
        }
        else if (request.Kind == RequestKind.RemoveStalePartialFiles)
        {
            _inbox.RemoveStalePartialFiles(DateTime.UtcNow - InboxOptions.StalePartialFileAge);
        }
        else if (_pendingFilesBySessionId.TryGetValue(request.SessionId, out var file))
        {
            // Requests for a file that is not in the dictionary are skipped. Writing that file has already failed, and
            // the failure was reported.
            ExecuteRequest(request, file);
        }
    }

    private void ExecuteRequest(WriteRequest request, PendingFile file)
    {
        switch (request.Kind)
        {
            case RequestKind.Write:
                var partial = file.GetOrCreatePartialFile(_inbox);
                partial.Write(file.WrittenBytes, request.Bytes.AsSpan(0, request.Length));
                file.WrittenBytes += request.Length;
                break;
            case RequestKind.FinishFile:
                var completed = file.GetOrCreatePartialFile(_inbox);

                // One forged datagram can create an empty file, so an empty file must never overwrite another file.
                completed.CanReplaceExistingFile = file.WrittenBytes > 0;
                var name = _inbox.CommitPartialFile(completed, file.Name);
                _pendingFilesBySessionId.Remove(request.SessionId);
                PostResult(new FileWriteResult(request.SessionId, name, null));
                break;
            default:
                DiscardFile(_pendingFilesBySessionId, request.SessionId);
                break;
        }
    }

    private void FailFile(long sessionId, string error)
    {
        DiscardFile(_pendingFilesBySessionId, sessionId);
        PostResult(new FileWriteResult(sessionId, null, error));
    }

    private void PostResult(FileWriteResult result)
    {
        _results.Enqueue(result);
        _onResultAvailable();
    }

    private bool HasCapacityFor(WriteRequest request) =>
        Interlocked.Read(ref _queuedBytes) + request.QueueCostBytes <= MaxQueuedBytes;

    private void Enqueue(WriteRequest request)
    {
        Interlocked.Add(ref _queuedBytes, request.QueueCostBytes);
        _requests.Add(request);
    }

    private void ReleaseRequest(WriteRequest request)
    {
        if (request.Bytes is not null)
        {
            ArrayPool<byte>.Shared.Return(request.Bytes);
        }

        Interlocked.Add(ref _queuedBytes, -request.QueueCostBytes);
    }

    private static void DiscardFile(Dictionary<long, PendingFile> files, long sessionId)
    {
        if (files.Remove(sessionId, out var file))
        {
            file.Delete();
        }
    }

    private readonly record struct WriteRequest(
        RequestKind Kind,
        long SessionId,
        string? FileName,
        byte[]? Bytes,
        int Length
    )
    {
        /// <summary>The number of bytes that count toward <see cref="MaxQueuedBytes"/>.</summary>
        public int QueueCostBytes => RequestOverheadBytes + Length + ((FileName?.Length ?? 0) * sizeof(char));
    }

    private sealed class PendingFile(string name)
    {
        private PartialFile? _partialFile;

        public string Name { get; } = name;

        public long WrittenBytes { get; set; }

        public PartialFile GetOrCreatePartialFile(Inbox inbox) =>
            _partialFile ??= inbox.CreatePartialFile(Name, Guid.NewGuid().ToString("N")[..16]);

        public void Delete()
        {
            try
            {
                _partialFile?.Delete();
            }
            catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
            {
                // The file could not be deleted. Ignore the error, because the periodic cleanup of stale partial files
                // tries again later.
            }
        }
    }
}
