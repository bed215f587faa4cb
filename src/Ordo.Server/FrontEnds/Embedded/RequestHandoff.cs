namespace Ordo.Server.Embedded;

/// <summary>
/// Passes the requests of an in-process stream from the client to the operation, one at a time and without copying.
/// </summary>
/// <remarks>
/// There is one writer and one reader. A write completes only when the reader asks for the next request or has
/// finished. The writer can then reuse its request object. A waiting reader normally resumes on the writer's thread. If
/// that thread has a synchronization context, the reader resumes on the thread pool, so it never captures the
/// application's context.
/// </remarks>
internal sealed class RequestHandoff<T>
    where T : class
{
    private readonly Lock _lock = new();
    private TaskCompletionSource<T?>? _waitingReader;
    private TaskCompletionSource<bool>? _waitingWriter;
    private T? _unreadRequest;
    private bool _isClosed;

    /// <summary>
    /// Passes a request to the reader, and waits until the reader has finished with it. Returns false if the stream was
    /// closed before the request was read.
    /// </summary>
    public Task<bool> WriteAsync(T request)
    {
        var writer = new TaskCompletionSource<bool>();
        TaskCompletionSource<T?>? reader;
        lock (_lock)
        {
            if (_isClosed)
            {
                return Task.FromResult(false);
            }

            if (_waitingWriter is not null)
            {
                throw new InvalidOperationException(
                    "Cannot write to the request stream until the previous write has completed. Await each "
                        + "write before starting the next."
                );
            }

            _waitingWriter = writer;
            (reader, _waitingReader) = (_waitingReader, null);
            _unreadRequest = reader is null ? request : null;
        }

        reader?.SetResult(request);
        return writer.Task;
    }

    /// <summary>
    /// Lets the writer reuse the previous request object, and returns the next request. Returns null after
    /// <see cref="Close"/>.
    /// </summary>
    public ValueTask<T?> ReadAsync()
    {
        TaskCompletionSource<T?>? reader;
        TaskCompletionSource<bool>? writer;
        lock (_lock)
        {
            if (_unreadRequest is { } request)
            {
                _unreadRequest = null;
                return new ValueTask<T?>(request);
            }

            (writer, _waitingWriter) = (_waitingWriter, null);
            reader = _waitingReader = _isClosed ? null : new TaskCompletionSource<T?>();
        }

        writer?.SetResult(true);
        return reader is null ? default : new ValueTask<T?>(reader.Task);
    }

    /// <summary>Ends the stream, and discards a request that has not been read.</summary>
    /// <remarks>
    /// If the reader has already received a request, the write of that request stays incomplete. The writer must not
    /// reuse the request while the reader may still be using it.
    /// </remarks>
    public void Close()
    {
        TaskCompletionSource<T?>? reader;
        TaskCompletionSource<bool>? writer = null;
        lock (_lock)
        {
            _isClosed = true;
            (reader, _waitingReader) = (_waitingReader, null);
            if (_unreadRequest is not null)
            {
                (writer, _waitingWriter, _unreadRequest) = (_waitingWriter, null, null);
            }
        }

        reader?.SetResult(null);
        writer?.SetResult(false);
    }

    /// <summary>
    /// Ends the stream, and lets the writer reuse the last request object. Call this method when the reader has
    /// finished.
    /// </summary>
    public void FinishReading()
    {
        Close();
        TaskCompletionSource<bool>? writer;
        lock (_lock)
        {
            (writer, _waitingWriter) = (_waitingWriter, null);
        }

        writer?.SetResult(true);
    }
}
