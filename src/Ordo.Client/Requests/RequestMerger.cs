using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>
/// Decides which requests can form a <see cref="RequestGroup"/>, builds the request of a group, and divides its result.
/// </summary>
internal static class RequestMerger
{
    /// <summary>The most requests in a <see cref="NextGroupRequest"/>, and the most messages of a group.</summary>
    private const int MaxItems = 64;

    /// <summary>A member batches only small items, so a group of two or three messages must still be small.</summary>
    private const int MaxPublishBytes = 256;

    /// <summary>Stands for the answer that a malformed reply lacks.</summary>
    private static Problem MissingAnswer =>
        Problems.Create(OrdoErrorCode.OutcomeUnknown, "The member's reply has no result for this request.");

    /// <summary>Whether a request is for one number or one small message, and has no condition of its own.</summary>
    /// <remarks>
    /// A member rejects a whole group if one of its requests is invalid, so such a request is sent alone.
    /// </remarks>
    public static bool IsMergeable(IMessage payload, int payloadBytes) =>
        payload switch
        {
            NextRequest { HasCount: false, HasDate: false, HasIdempotencyKey: false } => true,
            NextRequest { HasCount: false, Fence: null } next => !next.HasReference || IsValidReference(next.Reference),
            PublishRequest { HasIdempotencyKey: false, HasExpectedOffset: false, Messages: [{ Headers.Count: 0 }] } =>
                payloadBytes <= MaxPublishBytes,
            _ => false,
        };

    /// <summary>Whether a mergeable request can join a group that has this first request and this size.</summary>
    public static bool CanJoin(IMessage first, int count, IMessage other) =>
        (first, other) switch
        {
            (NextRequest x, NextRequest y) when IsRecorded(x) => count < MaxItems
                && (x.Name, x.HasDate, x.HasIdempotencyKey) == (y.Name, y.HasDate, y.HasIdempotencyKey),
            (PublishRequest x, PublishRequest y) => count < MaxItems
                && (x.Name, x.MustExist) == (y.Name, y.MustExist)
                && Equals(x.Fence, y.Fence),
            _ => first.Equals(other),
        };

    /// <summary>Finds the answer to one request in the reply to its item.</summary>
    /// <param name="indexInGroup">The position of the request in its item, or null if it was not merged.</param>
    /// <returns>
    /// A result or a <see cref="Problem"/>, and the position of the request among those that it answers.
    /// </returns>
    public static (IMessage Answer, int? Index) FindAnswer(ResponseItem item, int? indexInGroup)
    {
        if (item.NextGroup is not { } group)
        {
            var answer = item.Problem ?? item.Next ?? item.Publish ?? item.AcquireLock ?? (IMessage)item.ReleaseLock;
            return (answer, indexInGroup);
        }

        var index = indexInGroup.GetValueOrDefault();
        for (var i = 0; i < group.Results.Count; i++)
        {
            var result = group.Results[i];
            var count = result.Next is { } ids ? ((ids.Last - ids.First) / Math.Max(1, ids.Step)) + 1 : 1;
            if (index < count)
            {
                return (result.Next ?? (IMessage?)result.Problem ?? MissingAnswer, index);
            }

            index -= (int)count;
        }

        return (MissingAnswer, null);
    }

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static IdRange ReadIds(IMessage reply, int? indexInGroup)
    {
        var ids = ((NextResponse)reply).ToIdRange();
        if (indexInGroup is not { } index)
        {
            return ids;
        }

        var id = ids.First + (index * ids.Step);
        return ids with { First = id, Last = id };
    }

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static DocumentNumber ReadNumber(IMessage reply, int? indexInGroup) =>
        ((NextResponse)reply).ToNumber(indexInGroup ?? 0);

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static IReadOnlyList<DocumentNumber> ReadNumbers(IMessage reply, int? indexInGroup) =>
        indexInGroup is null ? ((NextResponse)reply).ToNumbers() : [ReadNumber(reply, indexInGroup)];

    /// <inheritdoc cref="ResultReader{TResult}"/>
    public static OffsetRange ReadOffsets(IMessage reply, int? indexInGroup)
    {
        var offsets = ((PublishResponse)reply).ToOffsetRange();
        return offsets.First + indexInGroup is { } offset ? offsets with { First = offset, Last = offset } : offsets;
    }

    public static IMessage Merge(List<IMessage> payloads)
    {
        switch (payloads[0])
        {
            case NextRequest next when IsRecorded(next):
                return new NextGroupRequest
                {
                    Requests = { payloads.ConvertAll(static payload => (NextRequest)payload) },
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

    /// <summary>
    /// Whether the cluster stores something for this request, which is a key or a register entry. Such requests differ
    /// from each other. All others are equal, so their group is simply a request with a count.
    /// </summary>
    private static bool IsRecorded(NextRequest request) => request.HasIdempotencyKey || request.HasDate;

    /// <summary>The client has already checked all other fields of a request.</summary>
    private static bool IsValidReference(string reference) =>
        reference.Length <= ProtocolLimits.MaxReferenceLength
        && !string.IsNullOrWhiteSpace(reference)
        && !reference.Any(static character => char.IsControl(character) || character is '\u2028' or '\u2029');
}
