using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Merges the requests of a batch's callers into one, and splits the reply into their shares.</summary>
/// <remarks>
/// <para>
/// Only requests for one number or one message are merged. Plain IDs become a request with a count, and messages become
/// a request with a list. Requests with a key or a date differ from each other, so they form a
/// <see cref="NextGroupRequest"/>.
/// </para>
/// <para>A batch of one caller takes the same path, so there is only one way to read a reply.</para>
/// </remarks>
internal static class BatchCodec
{
    /// <summary>The most requests in a <see cref="NextGroupRequest"/>, and the most messages of a batch.</summary>
    private const int MaxDistinctRequests = 64;

    /// <summary>Messages are merged up to this total size. Beyond it, merging would save little.</summary>
    private const int MaxMergedMessageBytes = 64 * 1024;

    /// <summary>Returns how many IDs or offsets a request gets. It is 1 for any other kind of request.</summary>
    public static int CountResults(IMessage request) =>
        request switch
        {
            NextRequest { HasCount: true } next => (int)next.Count,
            PublishRequest publish => publish.Messages.Count,
            _ => 1,
        };

    /// <summary>Decides whether a request can join a batch for the same sequence or topic.</summary>
    /// <param name="first">The batch's first request.</param>
    /// <param name="count">How many requests the batch has.</param>
    /// <param name="bytes">The size of the batch's merged request.</param>
    /// <returns>By how many bytes the merged request grows, or null if the request cannot join.</returns>
    public static int? TryJoin(IMessage first, int count, int bytes, IMessage request)
    {
        switch (first, request)
        {
            case (NextRequest x, NextRequest y) when IsPlain(x):
                // Equals does not distinguish an empty optional field from an absent one.
                return count < ProtocolLimits.MaxIdsPerRequest && IsPlain(y) && x.Equals(y) ? 0 : null;
            case (NextRequest x, NextRequest y) when CanBeGrouped(x) && CanBeGrouped(y):
                var isSameKind = x.HasDate == y.HasDate && x.HasIdempotencyKey == y.HasIdempotencyKey;
                return isSameKind && count < MaxDistinctRequests ? y.CalculateSize() : null;
            case (PublishRequest x, PublishRequest y) when IsPlain(x) && IsPlain(y):
                var size = y.CalculateSize();
                var fits = count < MaxDistinctRequests && bytes + size <= MaxMergedMessageBytes;
                return fits && x.MustExist == y.MustExist && Equals(x.Fence, y.Fence) ? size : null;
            default:
                return null;
        }
    }

    /// <summary>Returns the one request that has the effect of all callers' requests, in their order.</summary>
    public static IMessage Merge(List<WaitingCaller> callers) =>
        callers[0].Request switch
        {
            var only when callers.Count == 1 => only,
            NextRequest next when IsPlain(next) => new NextRequest(next) { Count = (uint)callers.Count },
            PublishRequest publish => new PublishRequest
            {
                Name = publish.Name,
                MustExist = publish.MustExist,
                Fence = publish.Fence,
                Messages = { callers.ConvertAll(static caller => ((PublishRequest)caller.Request).Messages[0]) },
            },
            _ => new NextGroupRequest
            {
                Requests = { callers.ConvertAll(static caller => (NextRequest)caller.Request) },
            },
        };

    /// <summary>Passes each caller its share of the reply to <see cref="Merge"/>'s request.</summary>
    /// <returns>False if the reply does not have exactly the expected size. No caller gets a share then.</returns>
    public static bool TrySplit<TState>(
        List<WaitingCaller> callers,
        IMessage reply,
        TState state,
        Action<WaitingCaller, ReplyShare, TState> deliver
    )
    {
        // The requests of a batch are all of one kind, and all for the same number of results.
        var request = callers[0].Request;
        var countPerCaller = CountResults(request);
        var isGroup = callers.Count > 1 && request is NextRequest next && !IsPlain(next);
        if (isGroup != reply is NextGroupResponse)
        {
            return false;
        }

        ReadOnlySpan<IMessage?> parts = reply is NextGroupResponse group ? [.. group.Results.Select(GetPart)] : [reply];
        var total = 0L;
        foreach (var part in parts)
        {
            if (CountResults(request, part) is not (> 0 and <= ProtocolLimits.MaxIdsPerRequest and var count))
            {
                return false;
            }

            total += count;
        }

        if (total != callers.Count * countPerCaller)
        {
            return false;
        }

        var served = 0;
        foreach (var part in parts)
        {
            var count = CountResults(request, part);
            for (var index = 0; index < count; index += countPerCaller)
            {
                deliver(callers[served++], new ReplyShare(part!, index, countPerCaller), state);
            }
        }

        return true;
    }

    private static IMessage? GetPart(NextGroupResult result) => result.Next ?? (IMessage?)result.Problem;

    /// <summary>Returns how many results a part of a reply has, or 0 if it is malformed.</summary>
    private static long CountResults(IMessage request, IMessage? part) =>
        (request, part) switch
        {
            (NextRequest next, NextResponse ids) => CountIds(ids, hasNumbers: next.HasDate),
            (NextRequest, Problem) => 1,
            (PublishRequest, PublishResponse offsets) => offsets.Last - offsets.First + 1,
            (NextRequest or PublishRequest, _) or (_, null) => 0,
            _ => 1,
        };

    private static long CountIds(NextResponse ids, bool hasNumbers)
    {
        var step = ids.HasStep ? ids.Step : 1;
        var distance = ids.Last - ids.First;
        if (step < 1 || distance < 0 || distance % step != 0)
        {
            return 0;
        }

        var count = (distance / step) + 1;
        return hasNumbers && ids.Numbers.Count != count ? 0 : count;
    }

    /// <summary>Whether the request is for one ID, about which the cluster stores nothing.</summary>
    private static bool IsPlain(NextRequest request) =>
        request is { HasCount: false, HasIdempotencyKey: false, HasDate: false };

    /// <summary>Whether the request is for one message, and has no condition of its own.</summary>
    private static bool IsPlain(PublishRequest request) =>
        request is { HasIdempotencyKey: false, HasExpectedOffset: false, Messages.Count: 1 };

    private static bool CanBeGrouped(NextRequest request) => request is { HasCount: false, Fence: null };
}
