using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using TopicStart = Ordo.StateMachine.TopicStart;

namespace Ordo.Server.Features;

/// <summary>Reads the pages of a topic for a single read or for a subscription.</summary>
internal sealed record MessageRead(string Topic, TopicStart Start, int Limit, ReadLevel Level)
{
    public static MessageRead From(ReadMessagesRequest request) =>
        new(request.Name, ToStart(request.Start), Page.GetSize(request.Limit), request.ReadLevel);

    public static MessageRead From(WatchTopicRequest request) =>
        new(request.Name, ToStart(request.Start), Limit: int.MaxValue, request.ReadLevel);

    public static TopicStart ToStart(Protocol.V1.TopicStart? start) =>
        start switch
        {
            null => TopicStart.Oldest,
            { HasLast: true } => new TopicStart.Last(start.Last),
            { Since: { } since } => new TopicStart.Since(since.ToUnixMs()),
            _ => new TopicStart.At(new TopicCursor(start.TopicId, start.Offset)),
        };

    public static string? ValidateStart(Protocol.V1.TopicStart? start) =>
        start switch
        {
            { HasOffset: true } => TopicRules.ValidateOffset(start.Offset),
            { HasOldest: true, Oldest: false } =>
                "The field 'oldest' can only be true. Choose another position instead.",
            { HasTopicId: true } and ({ HasLast: true } or { Since: not null }) =>
                "A topic ID belongs to an offset. Omit it with 'last' and 'since'.",
            _ => ToStart(start).Validate(),
        };

    /// <summary>Authorizes the caller, finds where the read starts, and reads the first page.</summary>
    public async Task<OperationResult<FirstPage>> StartAsync(OperationCall call)
    {
        var first = await call.ReadAsync(Permission.Read, Topic, Level, ReadUnlessCanceled);
        if (Level == ReadLevel.Local && MayBeAheadOfMember(first.Value?.Page))
        {
            // The cursor looks invalid, but it may come from a member that has applied more of the log than this
            // member. Repeat the read linearizably before rejecting the cursor.
            first = await call.ReadAsync(Permission.Read, Topic, ReadLevel.Linearizable, ReadUnlessCanceled);
        }

        return first;

        // A call can be canceled while its read waits. Reading its page would only delay the user's other reads.
        OperationResult<FirstPage> ReadUnlessCanceled(IStateView state) =>
            call.Cancellation.IsCancellationRequested
                ? OperationError.Unavailable("The call was canceled before its messages were read.")
                : ReadFirstPage(state);
    }

    /// <summary>Waits for messages at the cursor. Returns them, or the reason why reading cannot continue.</summary>
    /// <remarks>This reads local state, which is never older than what <see cref="StartAsync"/> has read.</remarks>
    /// <param name="waitsForTopic">Whether a read from the start waits for a missing topic to be created.</param>
    public async Task<OperationResult<MessagePage>> WaitForFrameAsync(
        TopicCursor cursor,
        OperationCall call,
        bool waitsForTopic,
        CancellationToken cancellation
    )
    {
        var outcome = await call.Member.WaitForValueAsync(Topic, ReadPage, local: true, call.Timeout, cancellation);
        return outcome.Failure is { } failure
            ? OperationError.From(failure)
            : MessageOperations.ToFrame(outcome.Value!, Topic, call.Caller);

        TopicPage? ReadPage(IStateView state)
        {
            cursor = state.Topics.BindCursorToTopicId(Topic, cursor);
            return waitsForTopic && cursor.IsAtStartWithoutTopicId ? null : state.Topics.ReadPage(Topic, cursor, Limit);
        }
    }

    private bool MayBeAheadOfMember(TopicPage? page) =>
        Start is not TopicStart.At { Cursor.IsAtStartWithoutTopicId: true }
        && page
            is { Kind: TopicPageKind.TopicNotFound }
                or { CursorError: CursorError.TopicIdMismatch or CursorError.BeyondEnd };

    private OperationResult<FirstPage> ReadFirstPage(IStateView state)
    {
        var cursor = state.Topics.Resolve(Topic, Start);
        return new FirstPage(cursor, state.Topics.ReadPage(Topic, cursor, Limit));
    }

    /// <summary>The position at which a read starts, and the first page of messages at that position.</summary>
    /// <param name="Page">The first page, or null if the cursor is at the end of the topic.</param>
    internal sealed record FirstPage(TopicCursor Cursor, TopicPage? Page);
}
