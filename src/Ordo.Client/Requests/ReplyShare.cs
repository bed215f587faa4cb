using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>One caller's part of a reply. It gives no access to the numbers or offsets of other callers.</summary>
/// <param name="index">How many IDs or offsets of the reply precede this share.</param>
/// <param name="count">How many belong to it.</param>
internal readonly struct ReplyShare(IMessage reply, int index, int count)
{
    /// <summary>The error that the member has given this caller alone, or null.</summary>
    public Problem? Problem => reply as Problem;

    public long FirstId => GetId(index);

    public long FirstOffset => ((PublishResponse)reply).First + index;

    public IdRange ToIdRange() =>
        ((NextResponse)reply).ToIdRange() with
        {
            First = FirstId,
            Last = GetId(index + count - 1),
        };

    public DocumentNumber ToNumber() => ((NextResponse)reply).ToNumber(index);

    public IReadOnlyList<DocumentNumber> ToNumbers() =>
        [.. Enumerable.Range(index, count).Select(((NextResponse)reply).ToNumber)];

    public OffsetRange ToOffsetRange() =>
        ((PublishResponse)reply).ToOffsetRange() with
        {
            First = FirstOffset,
            Last = FirstOffset + count - 1,
        };

    /// <summary>Returns the reply of a write that is never merged, such as a request for a lock.</summary>
    public TReply ToWholeReply<TReply>()
        where TReply : IMessage =>
        reply is NextResponse or PublishResponse
            ? throw new InvalidOperationException("The reply can have the results of other callers.")
            : (TReply)reply;

    private long GetId(int position)
    {
        var ids = (NextResponse)reply;
        return ids.First + (position * (ids.HasStep ? ids.Step : 1));
    }
}
