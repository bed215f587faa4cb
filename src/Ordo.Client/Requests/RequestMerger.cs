using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Decides which requests can form a <see cref="RequestGroup"/>, builds the request of a group, and divides its result.
/// </summary>
internal static class RequestMerger
{
    /// <summary>The most idempotency keys or messages of a group. A member accepts no more keys.</summary>
    private const int MaxItems = 64;

    /// <summary>A member batches only small items, so a group of two or three messages must still be small.</summary>
    private const int MaxPublishBytes = 256;

    /// <summary>Whether a request is for one ID or one small message, and has no condition of its own.</summary>
    public static bool IsMergeable(IMessage payload, int payloadBytes) =>
        payload switch
        {
            NextRequest { HasCount: false, HasDate: false } next => !next.HasIdempotencyKey || next.Fence is null,
            PublishRequest { HasIdempotencyKey: false, HasExpectedOffset: false, Messages: [{ Headers.Count: 0 }] } =>
                payloadBytes <= MaxPublishBytes,
            _ => false,
        };

    /// <summary>Whether a mergeable request can join a group that has this first request and this size.</summary>
    public static bool CanJoin(IMessage first, int count, IMessage other) =>
        (first, other) switch
        {
            (NextRequest { HasIdempotencyKey: true } x, NextRequest { HasIdempotencyKey: true } y) => count < MaxItems
                && (x.Name, x.MustExist) == (y.Name, y.MustExist),
            (PublishRequest x, PublishRequest y) => count < MaxItems
                && (x.Name, x.MustExist) == (y.Name, y.MustExist)
                && Equals(x.Fence, y.Fence),
            _ => first.Equals(other),
        };

    /// <summary>Returns the reply that a successful item contains.</summary>
    public static IMessage GetResult(ResponseItem item) =>
        item.Next ?? item.NextForKeys ?? item.Publish ?? item.AcquireLock ?? (IMessage)item.ReleaseLock;

    /// <summary>Returns false if a group has succeeded without one of its requests, which then had no effect.</summary>
    public static bool HasResultFor(IMessage result, int? indexInGroup) =>
        result is not NextForKeysResponse keyed || (keyed.IssuedKeys & (1UL << indexInGroup!.Value)) != 0;

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static IdRange ReadIds(IMessage reply, int? indexInGroup)
    {
        if (reply is NextForKeysResponse keyed)
        {
            var earlierKeys = keyed.IssuedKeys & ((1UL << indexInGroup!.Value) - 1);
            var own = keyed.First + ((long)ulong.PopCount(earlierKeys) * keyed.Step);
            return new IdRange(own, own, keyed.Step);
        }

        var ids = ((NextResponse)reply).ToIdRange();
        if (indexInGroup is not { } index)
        {
            return ids;
        }

        var id = ids.First + (index * ids.Step);
        return new IdRange(id, id, ids.Step);
    }

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static OffsetRange ReadOffsets(IMessage reply, int? indexInGroup)
    {
        var published = (PublishResponse)reply;
        return published.First + indexInGroup is { } offset
            ? new OffsetRange(offset, offset)
            : published.ToOffsetRange();
    }

    public static IMessage Merge(List<IMessage> payloads)
    {
        switch (payloads[0])
        {
            case NextRequest { HasIdempotencyKey: true } next:
                var keys = payloads.ConvertAll(static payload => ((NextRequest)payload).IdempotencyKey);
                return new NextForKeysRequest
                {
                    Name = next.Name,
                    MustExist = next.MustExist,
                    IdempotencyKeys = { keys },
                };
            case PublishRequest publish:
                var messages = payloads.ConvertAll(static payload => ((PublishRequest)payload).Messages[0]);
                return new PublishRequest
                {
                    Name = publish.Name,
                    MustExist = publish.MustExist,
                    Fence = publish.Fence,
                    Messages = { messages },
                };
            default:
                return new NextRequest((NextRequest)payloads[0]) { Count = (uint)payloads.Count };
        }
    }
}
