using Ordo.Primitives;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Fetches a peer's snapshot for a member whose next log entries no longer exist.</summary>
/// <remarks>
/// The fetcher requests a manifest, and then each chunk that the disk lacks. It stores one reply before it sends the
/// next request, so a transfer needs little memory. After any failure, it starts again with the
/// manifest. The sender offers the same snapshot for as long as it is usable, so the stored chunks are not lost.
/// </remarks>
internal sealed class SnapshotFetcher(MemberOptions options)
{
    /// <summary>
    /// How many requests in a row may fail before the fetcher tries the next peer. It does not switch at the first
    /// failure, because another peer has different files, and the transfer would start from the beginning.
    /// </summary>
    private const int MaxFailuresPerSender = 4;

    private const int MinChunkBytes = 64 * 1024;

    /// <summary>How long a chunk should occupy the link. It is well below the default election timeout.</summary>
    private static readonly TimeSpan MaxTransmissionTime = TimeSpan.FromMilliseconds(100);

    private MemberId _sender;
    private int _failureCount;
    private SnapshotCall? _call;
    private long _lastCallId;
    private SnapshotManifest? _manifest;
    private SnapshotChunk? _missingChunk;
    private bool _isStoring;
    private int _chunkBytes;
    private Instant _sentAt;
    private TimeSpan _shortestCallTime;

    // When the pending call times out, or when the next one may be sent.
    private Instant _dueAt = Instant.DistantPast;

    /// <summary>The progress of the transfer, or null if no snapshot is needed.</summary>
    public SnapshotTransferProgress? Progress { get; private set; }

    /// <summary>Sends the next request if one is due. Call it in every step in which a snapshot is needed.</summary>
    /// <param name="senders">The members that may have such a snapshot, sorted by ID.</param>
    public void Fetch(SnapshotRange needed, List<MemberId> senders, Instant now, MemberEffects effects)
    {
        Progress ??= new SnapshotTransferProgress(0, 0);
        if (_isStoring || senders.Count == 0)
        {
            return;
        }

        if (_call is not null && now >= _dueAt)
        {
            OnFailed(retryAt: now);
        }

        if (!senders.Contains(_sender) || _failureCount >= MaxFailuresPerSender)
        {
            _sender = senders[(senders.IndexOf(_sender) + 1) % senders.Count];
            _failureCount = 0;
            StartAgain(_call is null ? _dueAt : now);
        }

        if (now >= _dueAt)
        {
            SnapshotRequest request =
                _missingChunk is not null && needed.Contains(_manifest!)
                    ? new ChunkRequest(_missingChunk with { Length = Math.Min(_missingChunk.Length, _chunkBytes) })
                    : new ManifestRequest(needed);
            _call = new SnapshotCall(++_lastCallId, _sender, request);
            _sentAt = now;
            _dueAt = now + options.SnapshotCallTimeout;
            effects.SnapshotCallToSend = _call;
        }
    }

    /// <summary>Ends the transfer, because no snapshot is needed.</summary>
    public void Stop()
    {
        Progress = null;
        StartAgain(Instant.DistantPast);
    }

    public void OnReply(SnapshotCall call, SnapshotReply reply, Instant now, MemberEffects effects)
    {
        if (call != _call)
        {
            return;
        }

        switch (call.Request, reply)
        {
            case (ManifestRequest request, ManifestReply offer) when request.Range.Contains(offer.Manifest):
                _manifest = offer.Manifest;
                _shortestCallTime = now - _sentAt;
                _chunkBytes = MinChunkBytes;
                break;
            case (ChunkRequest request, ChunkReply data) when request.Chunk == data.Chunk:
                _failureCount = 0;
                AdjustChunkSize(callTime: now - _sentAt);
                break;
            default:
                OnFailed(retryAt: now + options.ResendTimeout);
                return;
        }

        _call = null;
        _isStoring = true;
        effects.SnapshotReplyToStore = reply;
    }

    public void OnStored(SnapshotReplyStoredInput stored)
    {
        _isStoring = false;
        _missingChunk = stored.MissingChunk;
        _dueAt = Instant.DistantPast;
        Progress = stored.Progress;
    }

    /// <summary>Reports that the disk has no incoming snapshot anymore. It was installed or discarded.</summary>
    public void OnEnded(Instant retryAt)
    {
        _isStoring = false;
        Progress = null;
        StartAgain(retryAt);
    }

    /// <summary>
    /// Adapts the size of the chunks to the speed of the link. On a slow link, heartbeats would wait behind a large
    /// chunk in a router's queue, which could cause an election.
    /// </summary>
    /// <remarks>
    /// The fastest call so far approximates the round-trip time. Any time beyond that was spent transmitting the chunk.
    /// A link that is distant but fast therefore still gets large chunks.
    /// </remarks>
    private void AdjustChunkSize(TimeSpan callTime)
    {
        if (callTime < _shortestCallTime)
        {
            _shortestCallTime = callTime;
        }

        var isSlow = callTime - _shortestCallTime > MaxTransmissionTime;
        _chunkBytes = Math.Clamp(
            isSlow ? _chunkBytes / 2 : _chunkBytes * 5 / 4,
            MinChunkBytes,
            SnapshotChunk.MaxLength
        );
    }

    private void OnFailed(Instant retryAt)
    {
        _failureCount++;
        StartAgain(retryAt);
    }

    private void StartAgain(Instant at)
    {
        _call = null;
        _missingChunk = null;
        _dueAt = at;
    }
}
