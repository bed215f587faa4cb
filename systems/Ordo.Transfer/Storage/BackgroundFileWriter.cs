using System.Buffers;
using System.Collections.Concurrent;

namespace Ordo.Transfer.Storage;

/// <summary>What became of a file.</summary>
/// <param name="StoredName">The name it got; null when the disk could not take it.</param>
internal readonly record struct FileWriteResult(long SessionId, string? StoredName, string? Error);

/// <summary>Writes received files by a thread of its own, so that a slow disk holds up no datagrams.</summary>
/// <remarks>
/// One thread tells it what to do, and takes its answers. What waits for the disk is bounded: no file is begun and no
/// bytes are taken beyond <see cref="MaxQueuedBytes"/>, and a file that was begun can always be finished or dropped. A file
/// is created with its first bytes, or when it is finished without any: whoever only says that he will send something
/// costs the disk nothing.
/// </remarks>
internal sealed class BackgroundFileWriter : IDisposable
{
    /// <summary>
    /// Bytes that may wait for the disk, orders included: some milliseconds at 1 GB/s, and little memory for a process.
    /// </summary>
    public const int MaxQueuedBytes = 8 << 20;

    /// <summary>What an order takes beside its bytes or its name.</summary>
    public const int RequestOverheadBytes = 64;

    private readonly Inbox _inbox;
    private readonly Action _onResultAvailable;
    private readonly BlockingCollection<WriteRequest> _requests = [];
    private readonly ConcurrentQueue<FileWriteResult> _results = new();
    private readonly Dictionary<long, PendingFile> _pendingFilesBySessionId = [];
    private readonly Thread _thread;
    private long _queuedBytes;

    /// <summary>Starts the thread.</summary>
    /// <param name="wake">Tells the other thread that there is an answer.</param>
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
    /// <returns>False when too much waits for the disk.</returns>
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

    /// <summary>Takes over the next bytes of a file.</summary>
    /// <returns>False when too much waits for the disk.</returns>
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

    /// <summary>The file is whole: it gets its name, and an answer follows.</summary>
    public void FinishFile(long sessionId, string name) =>
        Enqueue(new WriteRequest(RequestKind.FinishFile, sessionId, name, null, 0));

    /// <summary>The file is given up and removed. No answer follows, but for one that was on its way.</summary>
    public void DiscardFile(long sessionId) =>
        Enqueue(new WriteRequest(RequestKind.DiscardFile, sessionId, null, null, 0));

    /// <summary>
    /// Removes day-old leftovers of broken transfers; when too much waits for the disk, they stay until the next time.
    /// </summary>
    public void QueueStalePartialFileCleanup()
    {
        var request = new WriteRequest(RequestKind.RemoveStalePartialFiles, 0, null, null, 0);
        if (HasCapacityFor(request))
        {
            Enqueue(request);
        }
    }

    public bool TryDequeueResult(out FileWriteResult result) => _results.TryDequeue(out result);

    /// <summary>Does what was ordered, removes the files that are not whole, and ends the thread.</summary>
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
            // Otherwise it failed before, and was said to.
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
                completed.CanReplaceExistingFile = file.WrittenBytes > 0; // An empty one takes a single datagram, which anybody can forge.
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
        /// <summary>What it counts against <see cref="MaxQueuedBytes"/>.</summary>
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
                // The directory itself is out of order; a later start removes what is left.
            }
        }
    }
}
