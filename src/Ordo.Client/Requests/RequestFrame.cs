using System.Diagnostics;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// One gRPC message of the stream, which has an item for each batch. The same objects are reused for every frame.
/// </summary>
internal sealed class RequestFrame(Func<ulong> createNonce)
{
    /// <summary>
    /// Batches share a frame up to this total size, and a larger one is sent in a frame of its own. Members accept
    /// frames of twice this size.
    /// </summary>
    private const int MaxBytes = 512 * 1024;

    /// <summary>An upper bound for the tags, lengths, numbers and trace context of one item.</summary>
    private const int ItemOverheadBytes = 128;

    private readonly List<RequestItem> _reusableItems = [];
    private int _bytes;
    private ulong? _nonce;

    public ExecuteRequest Message { get; } = new();

    /// <summary>How many callers have had their request sent before.</summary>
    public int RetryCount { get; private set; }

    /// <summary>The items that have several traced callers, with the spans of those callers.</summary>
    public List<(RequestItem Item, List<Activity> Spans)> ItemsWithSeveralSpans { get; } = [];

    /// <summary>The nonce of the batches that are sealed for this frame. Sharing it saves system calls.</summary>
    public ulong Nonce => _nonce ??= createNonce();

    /// <summary>Whether the batch fits into the frame. The first batch always fits.</summary>
    public bool HasCapacityFor(Batch batch) =>
        _bytes == 0 || _bytes + ItemOverheadBytes + batch.RequestBytes <= MaxBytes;

    public void Reset(ulong sessionId, ulong lowestPending)
    {
        Message.Items.Clear();
        Message.SessionId = sessionId;
        Message.LowestPending = lowestPending;
        RetryCount = 0;
        ItemsWithSeveralSpans.Clear();
        _bytes = 0;
        _nonce = null;
    }

    public void Add(Batch batch)
    {
        var index = Message.Items.Count;
        if (index == _reusableItems.Count)
        {
            _reusableItems.Add(new RequestItem());
        }

        var item = _reusableItems[index];
        item.RequestNumber = batch.RequestNumber;
        item.Nonce = batch.Nonce;
        item.TraceParent = batch.Spans?[0].Id ?? "";
        if (batch.Spans is { Count: > 1 } spans)
        {
            ItemsWithSeveralSpans.Add((item, spans));
        }

        switch (batch.Request)
        {
            case NextRequest next:
                item.Next = next;
                break;
            case NextGroupRequest group:
                item.NextGroup = group;
                break;
            case PublishRequest publish:
                item.Publish = publish;
                break;
            case AcquireLockRequest acquire:
                item.AcquireLock = acquire;
                break;
            default:
                item.ReleaseLock = (ReleaseLockRequest)batch.Request;
                break;
        }

        _bytes += ItemOverheadBytes + batch.RequestBytes;
        RetryCount += batch.WasSent ? batch.WaitingCount : 0;
        Message.Items.Add(item);
    }
}
