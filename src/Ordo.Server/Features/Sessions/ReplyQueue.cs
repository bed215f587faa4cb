using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Features;

/// <summary>Counts the items of a <see cref="RequestStream"/> that need a reply, and sends the replies.</summary>
/// <remarks>
/// The event loop adds each result to the current reply frame. The send loop writes that frame, so replies that
/// complete during a write are batched into the next one.
/// </remarks>
#pragma warning disable CA1001 // The semaphore owns no handle, and results can arrive after the stream has ended.
internal sealed class ReplyQueue(IDuplexStream<ExecuteRequest, ExecuteResponse> stream, OperationCall call)
#pragma warning restore CA1001
{
    /// <summary>The stream stops reading while this many items are waiting for their reply to be sent.</summary>
    private const int MaxOutstandingItems = 8192;

    // These two limits keep a reply frame far below the 4 MiB that gRPC clients accept by default. An error message has
    // a few hundred bytes, and the formatted numbers of one reply have at most 130,000 characters.
    private const int MaxItemsPerReplyFrame = 1024;
    private const int MaxFormattedCharsPerReplyFrame = 1 << 20;

    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _sendSignal = new(0);
    private readonly Lock _lock = new();
    private readonly Queue<PendingFrame> _fullFrames = new();
    private PendingFrame _currentFrame = new();

    /// <summary>Completes when the receive loop may continue after it has reached the limit of items.</summary>
    private TaskCompletionSource? _capacityFreed;
    private int _outstandingItemCount;
    private int _itemsAwaitingResultCount;
    private bool _hasStoppedAcceptingRequests;

    /// <summary>Completes when the stream accepts no more items, and the member holds none of its commands.</summary>
    public Task Drained => _drained.Task;

    public Task WaitForCapacityAsync()
    {
        call.Cancellation.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_outstandingItemCount < MaxOutstandingItems)
            {
                return Task.CompletedTask;
            }

            _capacityFreed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            return _capacityFreed.Task.WaitAsync(call.Cancellation);
        }
    }

    /// <summary>Counts items that must get a reply. Returns false if the stream ignores them instead.</summary>
    /// <param name="wasIdle">Whether the replies of all earlier items have been sent.</param>
    public bool TryAccept(int count, out bool wasIdle)
    {
        lock (_lock)
        {
            wasIdle = _outstandingItemCount == 0;
            if (_hasStoppedAcceptingRequests)
            {
                return false;
            }

            _outstandingItemCount += count;
            _itemsAwaitingResultCount += count;
            return true;
        }
    }

    /// <summary>Ignores further items. The stream ends once all earlier items have their reply.</summary>
    public void StopAcceptingRequests()
    {
        lock (_lock)
        {
            _hasStoppedAcceptingRequests = true;
            SignalIfDrained();
        }

        _sendSignal.Release();
    }

    /// <summary>
    /// Adds replies to the current frame, and wakes the send loop once for each frame that gets its first reply. This
    /// method usually runs on the event loop.
    /// </summary>
    public void Enqueue(ReadOnlySpan<StreamRequest> requests, ReadOnlySpan<ResponseItem> replies)
    {
        var newFrameCount = 0;
        lock (_lock)
        {
            for (var i = 0; i < replies.Length; i++)
            {
                if (_currentFrame.IsFull)
                {
                    _fullFrames.Enqueue(_currentFrame);
                    _currentFrame = new PendingFrame();
                }

                newFrameCount += _currentFrame.Message.Items.Count == 0 ? 1 : 0;
                _currentFrame.Message.Items.Add(replies[i]);
                _currentFrame.FormattedChars += CountFormattedChars(replies[i]);
                _currentFrame.ReservedBytes += requests[i].Bytes;
            }

            _itemsAwaitingResultCount -= replies.Length;
            SignalIfDrained();
        }

        if (newFrameCount > 0)
        {
            _sendSignal.Release(newFrameCount);
        }
    }

    public async Task SendAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await _sendSignal.WaitAsync(cancellation);
            PendingFrame frame;
            bool isLast;
            lock (_lock)
            {
                if (!_fullFrames.TryDequeue(out frame!))
                {
                    frame = _currentFrame;
                    _currentFrame = new PendingFrame();
                }

                isLast =
                    _hasStoppedAcceptingRequests
                    && _itemsAwaitingResultCount == 0
                    && _fullFrames.Count == 0
                    && _currentFrame.Message.Items.Count == 0;
            }

            // Count the items before writing. An in-process client receives this same object and may change it.
            var itemCount = frame.Message.Items.Count;
            if (itemCount > 0)
            {
                await stream.WriteAsync(frame.Message, cancellation);
                call.Memory?.Reservation.Release(frame.ReservedBytes);
                OnRepliesSent(itemCount);
            }

            if (isLast)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Returns an upper bound. The last number of a range is the longest. A group counts with its whole size, because
    /// it can also have many error messages.
    /// </summary>
    private static int CountFormattedChars(ResponseItem reply) =>
        reply.Next?.Numbers is [.., var last] numbers
            ? numbers.Count * last.Length
            : reply.NextGroup?.CalculateSize() ?? 0;

    private void SignalIfDrained()
    {
        if (_hasStoppedAcceptingRequests && _itemsAwaitingResultCount == 0)
        {
            _drained.TrySetResult();
        }
    }

    private void OnRepliesSent(int count)
    {
        lock (_lock)
        {
            _outstandingItemCount -= count;
            if (_outstandingItemCount < MaxOutstandingItems)
            {
                _capacityFreed?.TrySetResult();
            }
        }
    }

    private sealed class PendingFrame
    {
        public ExecuteResponse Message { get; } = new();

        public int FormattedChars { get; set; }

        public long ReservedBytes { get; set; }

        public bool IsFull =>
            Message.Items.Count == MaxItemsPerReplyFrame || FormattedChars > MaxFormattedCharsPerReplyFrame;
    }
}
