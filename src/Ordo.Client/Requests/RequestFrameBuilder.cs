using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Builds frames, which are the gRPC messages that each carry a batch of requests. It reuses the same objects for every
/// frame.
/// </summary>
internal sealed class RequestFrameBuilder(Func<ulong> createNonce)
{
    /// <summary>
    /// Requests are batched into one frame up to this total size. A larger request is sent in a frame of its own.
    /// Members accept frames of twice this size, which leaves space for the rest of the last group.
    /// </summary>
    private const int MaxBatchBytes = 512 * 1024;

    /// <summary>An upper bound for the tags, lengths, numbers and trace context of one item.</summary>
    private const int ItemOverheadBytes = 128;

    private readonly List<RequestItem> _reusableItems = [];
    private int _batchBytes;
    private ulong? _nonce;

    public ExecuteRequest Frame { get; } = new();

    /// <summary>The nonce of the groups that are first sent in this frame. Sharing it saves system calls.</summary>
    public ulong Nonce => _nonce ??= createNonce();

    /// <summary>Whether the request fits into the frame. The first request always fits.</summary>
    public bool HasCapacityFor(PendingRequest request) =>
        _batchBytes == 0 || _batchBytes + ItemOverheadBytes + request.PayloadBytes <= MaxBatchBytes;

    public void Reset(ulong sessionId, ulong lowestPending)
    {
        Frame.Items.Clear();
        Frame.SessionId = sessionId;
        Frame.LowestPending = lowestPending;
        _batchBytes = 0;
        _nonce = null;
    }

    /// <summary>Adds the item that represents the request's whole group.</summary>
    public void Add(PendingRequest request)
    {
        var index = Frame.Items.Count;
        if (index == _reusableItems.Count)
        {
            _reusableItems.Add(new RequestItem());
        }

        var item = _reusableItems[index];
        item.RequestNumber = request.Group.LastNumber;
        item.Nonce = request.Group.Nonce;
        item.TraceParent = request.TraceParent ?? "";
        switch (request.Group.Payload)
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
                item.ReleaseLock = (ReleaseLockRequest)request.Payload;
                break;
        }

        _batchBytes += ItemOverheadBytes + request.Group.PayloadBytes;
        Frame.Items.Add(item);
    }
}
