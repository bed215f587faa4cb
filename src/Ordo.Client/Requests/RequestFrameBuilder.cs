using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Builds frames, which are the gRPC messages that each carry a batch of requests. It reuses the same objects for every
/// frame, so that sending allocates nothing.
/// </summary>
internal sealed class RequestFrameBuilder
{
    /// <summary>
    /// Requests are batched into one frame up to this total size. A larger request is sent in a frame of its own.
    /// Members accept frames of twice this size.
    /// </summary>
    private const int MaxBatchBytes = 512 * 1024;

    /// <summary>An upper bound for the tags, lengths, numbers and trace context of one item.</summary>
    private const int ItemOverheadBytes = 128;

    private readonly List<NextItem> _reusableItems = [];
    private int _batchBytes;

    public NextFrame Frame { get; } = new();

    /// <summary>Whether the request fits into the frame. The first request always fits.</summary>
    public bool HasCapacityFor(PendingRequest request) =>
        _batchBytes == 0 || _batchBytes + EstimateSize(request) <= MaxBatchBytes;

    public void Reset(ulong sessionId, ulong lowestPending)
    {
        Frame.Items.Clear();
        Frame.SessionId = sessionId;
        Frame.LowestPending = lowestPending;
        _batchBytes = 0;
    }

    /// <summary>Adds the item that represents the request's whole group.</summary>
    public void Add(PendingRequest request)
    {
        var index = Frame.Items.Count;
        if (index == _reusableItems.Count)
        {
            _reusableItems.Add(new NextItem());
        }

        var item = _reusableItems[index];
        item.Number = request.Group.LastNumber;
        item.Name = request.SequenceOrTopicName;

        // The member treats a count of 0 as 1. Sending 0 saves space, because protobuf omits default values.
        var idCount = request.Group.IsMerged ? request.Group.Count : request.RequestedIdCount;
        item.Count = idCount == 1 ? 0 : (uint)idCount;
        item.MustExist = request.MustExist;
        item.Key = request.IdempotencyKey ?? "";
        item.Fence = request.Fence ?? "";
        item.TraceParent = request.TraceParent ?? "";
        item.ClearExpectOffset();
        if (request.ExpectedOffset is { } expectedOffset)
        {
            item.ExpectOffset = expectedOffset;
        }

        item.ClearPayload();
        if (request.Payload is Protocol.V1.NewMessage message)
        {
            item.Message = message;
        }
        else if (request.Payload is Publication publication)
        {
            item.Publication = publication;
        }
        else if (request.Payload is Issue issue)
        {
            item.Issue = issue;
        }
        else if (request.Payload is LockAcquisition acquisition)
        {
            item.Acquire = acquisition;
        }
        else if (request.Payload is LockRelease release)
        {
            item.Release = release;
        }

        _batchBytes += EstimateSize(request);
        Frame.Items.Add(item);
    }

    /// <summary>Returns an upper bound for the encoded size. Names, idempotency keys and fences are ASCII.</summary>
    private static int EstimateSize(PendingRequest request) =>
        ItemOverheadBytes
        + request.SequenceOrTopicName.Length
        + (request.IdempotencyKey?.Length ?? 0)
        + (request.Fence?.Length ?? 0)
        + request.PayloadBytes;
}
