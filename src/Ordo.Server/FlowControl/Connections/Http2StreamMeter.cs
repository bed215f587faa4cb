namespace Ordo.Server.FlowControl;

/// <summary>Estimates the memory of the streams that Kestrel keeps for one connection. It is thread-safe.</summary>
/// <remarks>
/// <para>
/// Kestrel keeps a stream and its headers until the response is sent, and then for a few more seconds, either to reuse
/// the stream or to wait for the end of the request. That includes malformed requests, which no middleware sees.
/// Kestrel does not report any of this, so the meter follows the frames.
/// </para>
/// <para>
/// Kestrel's limits cannot replace the meter, because they apply to each connection. With header compression, a few
/// kilobytes of input make one connection hold megabytes, even at limits that are too low for real clients.
/// </para>
/// </remarks>
internal sealed class Http2StreamMeter(Action<long> addMemory)
{
    public const int StreamBytes = 8 * 1024;

    /// <summary>
    /// The charge for headers of unknown size. A few compressed bytes can expand to twice Kestrel's limit before they
    /// are rejected, and each character takes two bytes.
    /// </summary>
    public const int UnknownHeaderBytes = 4 * KestrelSetup.MaxHeaderBytes;

    /// <summary>A generous bound on how long a stream is kept after its response.</summary>
    public const int RetentionSeconds = 10;

    private readonly Lock _lock = new();
    private readonly Dictionary<int, Entry> _streams = [];

    /// <summary>The streams that have ended normally. A new stream reuses the memory of the last one.</summary>
    private readonly List<Entry> _pooled = [];
    private int _highestStreamId;

    /// <summary>Whether the client is not reading. Kestrel cannot finish any response during that time.</summary>
    public bool IsOutputBlocked { get; set; }

    public void OnClientFrame(Http2Frame frame)
    {
        lock (_lock)
        {
            if (frame.Type == Http2Frame.Headers && frame.StreamId > _highestStreamId)
            {
                Open(frame.StreamId);
            }

            if (!_streams.TryGetValue(frame.StreamId, out var stream))
            {
                return;
            }

            if (frame.Type == Http2Frame.Headers)
            {
                Resize(stream, UnknownHeaderBytes);
            }

            var isReset = frame.Type == Http2Frame.Reset;
            stream.HasRequestEnded |= isReset || frame.EndsStream;
            stream.HasResponseEnded |= isReset;
            stream.IsStuck |= isReset && IsOutputBlocked;
            PoolIfFinished(stream);
        }
    }

    public void OnServerFrame(Http2Frame frame)
    {
        if (!frame.EndsStream && frame.Type != Http2Frame.Reset)
        {
            return;
        }

        lock (_lock)
        {
            if (_streams.TryGetValue(frame.StreamId, out var stream))
            {
                stream.HasResponseEnded = true;
                PoolIfFinished(stream);
            }
        }
    }

    public void OnCallStarted(int streamId, int headerBytes)
    {
        lock (_lock)
        {
            if (_streams.TryGetValue(streamId, out var stream))
            {
                stream.HasCallStarted = true;
                Resize(stream, headerBytes - UnknownHeaderBytes);
                PoolIfFinished(stream);
            }
        }
    }

    public void OnSecondElapsed()
    {
        lock (_lock)
        {
            for (var index = _pooled.Count - 1; index >= 0; index--)
            {
                if (++_pooled[index].IdleSeconds >= RetentionSeconds)
                {
                    RemovePooled(index);
                }
            }

            foreach (var stream in _streams.Values)
            {
                if (stream.HasResponseEnded && !IsOutputBlocked && ++stream.IdleSeconds >= RetentionSeconds)
                {
                    _streams.Remove(stream.Id);
                    addMemory(-stream.Bytes);
                }
            }
        }
    }

    private void Open(int streamId)
    {
        if (_pooled.Count > 0)
        {
            RemovePooled(_pooled.Count - 1);
        }

        var stream = new Entry(streamId);
        _highestStreamId = streamId;
        _streams.Add(streamId, stream);
        Resize(stream, StreamBytes);
    }

    private void PoolIfFinished(Entry stream)
    {
        if (stream is { HasCallStarted: true, HasRequestEnded: true, HasResponseEnded: true, IsStuck: false })
        {
            _streams.Remove(stream.Id);
            _pooled.Add(stream);
        }
    }

    private void RemovePooled(int index)
    {
        addMemory(-_pooled[index].Bytes);
        _pooled.RemoveAt(index);
    }

    private void Resize(Entry stream, int change)
    {
        stream.Bytes += change;
        addMemory(change);
    }

    private sealed class Entry(int id)
    {
        public int Id => id;

        public long Bytes { get; set; }

        public int IdleSeconds { get; set; }

        public bool HasCallStarted { get; set; }

        public bool HasRequestEnded { get; set; }

        public bool HasResponseEnded { get; set; }

        /// <summary>Whether the stream was reset while it may have been in the queue of a blocked output.</summary>
        public bool IsStuck { get; set; }
    }
}
