using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>The frame that a lane fills again and again, so that sending allocates nothing.</summary>
internal sealed class RequestFrameBuilder
{
    private const int MaxPayloadBytes = 512 * 1024; // Of messages: half of what members take in one frame. A longer message travels alone.

    /// <summary>
    /// Stands beside what older members do not see: they would give ids of a sequence, and refuse this count.
    /// </summary>
    private const uint CountSentinelForPayloadRequests = uint.MaxValue;

    private readonly List<NextItem> _reusableItems = [];
    private int _payloadBytes;

    public NextFrame Frame { get; } = new();

    /// <summary>Whether there is room for what a request brings along; there always is for the first one.</summary>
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
        item.Count =
            request.Payload is not null ? CountSentinelForPayloadRequests
            : request.RequestedIdCount == 1 ? 0
            : (uint)request.RequestedIdCount;
        item.MustExist = request.MustExist;
        item.Key = request.IdempotencyKey ?? "";
        item.TraceParent = request.TraceParent ?? "";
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
