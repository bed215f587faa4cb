using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Builds frames, which are the gRPC messages that each carry a batch of requests. It reuses the same objects for every
/// frame, so that sending allocates nothing.
/// </summary>
internal sealed class RequestFrameBuilder
{
    /// <summary>
    /// The maximum total size of the topic messages in one frame, in bytes. A single larger request is still sent, but
    /// no other topic messages are added to its frame. Members accept frames about twice this size.
    /// </summary>
    private const int MaxPayloadBytes = 512 * 1024;

    private readonly List<NextItem> _reusableItems = [];
    private int _payloadBytes;

    public NextFrame Frame { get; } = new();

    /// <summary>Whether the request's payload fits into the frame. The first payload always fits.</summary>
    public bool HasCapacityFor(PendingRequest request) =>
        request.Payload is not { } payload
        || payload is Issue
        || _payloadBytes == 0
        || _payloadBytes + payload.CalculateSize() <= MaxPayloadBytes;

    public void Reset(ulong sessionId, ulong lowestPending)
    {
        Frame.Items.Clear();
        Frame.SessionId = sessionId;
        Frame.LowestPending = lowestPending;
        _payloadBytes = 0;
    }

    public void Add(PendingRequest request)
    {
        var index = Frame.Items.Count;
        if (index == _reusableItems.Count)
        {
            _reusableItems.Add(new NextItem());
        }

        var item = _reusableItems[index];
        item.Number = request.RequestNumber;
        item.Name = request.SequenceOrTopicName;

        // The member treats a count of 0 as 1. Sending 0 saves space, because protobuf omits default values.
        item.Count = request.RequestedIdCount == 1 ? 0 : (uint)request.RequestedIdCount;
        item.MustExist = request.MustExist;
        item.Key = request.IdempotencyKey ?? "";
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

        _payloadBytes += request.Payload is null or Issue ? 0 : request.Payload.CalculateSize();
        Frame.Items.Add(item);
    }
}
