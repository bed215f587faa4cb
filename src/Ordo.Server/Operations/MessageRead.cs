using Ordo.Protocol.V1;
using Ordo.Server.Admission;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// Finds the offset at which a topic read or subscription starts. If the request names a consumer, the cluster stores
/// the offset as that consumer's position.
/// </summary>
/// <param name="Cursor">
/// The requested start. Offset 0 selects the consumer's stored offset, or the oldest message if no offset is stored.
/// </param>
internal sealed record MessageRead(string Topic, TopicCursor Cursor, string? Consumer, int Limit, ReadLevel Level)
{
    /// <summary>The most memory that a message of a page needs besides its data.</summary>
    private const int StoredMessageBytes = 512;

    public static MessageRead From(ReadMessagesRequest request) =>
        new(
            request.Topic,
            new TopicCursor(request.TopicId, request.Next),
            RequestFields.NullIfEmpty(request.Consumer),
            request.Limit == 0 ? int.MaxValue : RequestFields.ToInt32(request.Limit),
            request.Level
        );

    public static MessageRead From(SubscribeRequest request) =>
        new(
            request.Topic,
            new TopicCursor(request.TopicId, request.Next),
            RequestFields.NullIfEmpty(request.Consumer),
            Limit: int.MaxValue,
            request.Level
        );

    public string? Validate() =>
        TopicRules.ValidateName(Topic)
        ?? (Cursor.NextOffset == 0 ? null : TopicRules.ValidateOffset(Cursor.NextOffset))
        ?? (Consumer is null ? null : TopicRules.ValidateConsumerName(Consumer));

    /// <summary>Authorizes the caller, reads the first page, and creates the consumer or stores its offset.</summary>
    public async Task<OperationResult<Start>> StartAsync(OperationCall call)
    {
        if (Consumer is not null)
        {
            // Check even if this read stores nothing. Otherwise, a client would process messages that it cannot
            // acknowledge.
            var (permission, name) = ConsumerAccess.GetRequiredPermission(Topic, Consumer);
            if (await call.Caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name) is { } denial)
            {
                return denial;
            }
        }

        var start = await call.ReadAsync(Permission.Read, Topic, Level, FindStart);
        if (Level == ReadLevel.Local && MayBeAheadOfMember(start.Value?.Page))
        {
            // The cursor looks invalid, but it may come from a member that has applied more of the log than this
            // member. Repeat the read linearizably before rejecting the cursor.
            start = await call.ReadAsync(Permission.Read, Topic, ReadLevel.Linearizable, FindStart);
        }

        if (start.IsError || Consumer is null)
        {
            return start;
        }

        // A rejected cursor must not be stored, or the consumer would never notice the messages that it has missed.
        var (cursor, page, isNewConsumer) = start.Value;
        var isRejected = page is { Kind: not TopicPageKind.Messages };
        if (isRejected || (Cursor.NextOffset == 0 && !isNewConsumer))
        {
            return start;
        }

        // The page stays in memory while the command waits.
        if (
            call.Memory?.TryHoldReply(page?.Messages.Sum(message => StoredMessageBytes + message.Data.Length) ?? 0)
            == false
        )
        {
            return AdmissionControl.BusyError;
        }

        return await StoreConsumerOffsetAsync(cursor, call) is { } error ? error : start;
    }

    /// <summary>Creates the consumer, or advances its offset. Returns null on success.</summary>
    public async Task<OperationError?> StoreConsumerOffsetAsync(TopicCursor cursor, OperationCall call)
    {
        var stored = await call.SubmitAsync(
            new SetConsumerOffsetCommand(Topic, Consumer!, cursor.NextOffset, TopicId: cursor.TopicId)
        );
        return stored.Error;
    }

    /// <summary>Waits for messages at the cursor. Returns them, or the reason why reading cannot continue.</summary>
    /// <remarks>This reads local state, which is never older than what <see cref="StartAsync"/> has read.</remarks>
    /// <param name="waitsForTopic">Whether a read from the start waits for a missing topic to be created.</param>
    public async Task<OperationResult<MessageFrame>> WaitForFrameAsync(
        OperationCall call,
        bool waitsForTopic,
        CancellationToken cancellation
    )
    {
        var cursor = Cursor;
        var outcome = await call.Member.WaitForValueAsync(Topic, ReadPage, local: true, call.Timeout, cancellation);
        return outcome.Failure is { } failure
            ? OperationError.From(failure)
            : MessageOperations.ToFrame(outcome.Value!, Topic);

        TopicPage? ReadPage(IStateView state)
        {
            cursor = state.Topics.BindCursorToTopicId(Topic, cursor);
            return waitsForTopic && cursor.IsAtStartWithoutTopicId ? null : state.Topics.ReadPage(Topic, cursor, Limit);
        }
    }

    private bool MayBeAheadOfMember(TopicPage? page) =>
        !Cursor.IsAtStartWithoutTopicId
        && page
            is { Kind: TopicPageKind.TopicNotFound }
                or { CursorError: CursorError.TopicIdMismatch or CursorError.BeyondEnd or CursorError.UnknownConsumer };

    private OperationResult<Start> FindStart(IStateView state)
    {
        var cursor = state.Topics.BindCursorToTopicId(Topic, Cursor);
        string[] consumers = Consumer is null ? [] : [Consumer];
        var topic = cursor.NextOffset == 0 || Consumer is not null ? state.Topics.Find(Topic, consumers) : null;
        long storedOffset = 0;
        var isNewConsumer =
            Consumer is not null && topic?.NextOffsetByConsumer.TryGetValue(Consumer, out storedOffset) == false;
        if (cursor.NextOffset == 0 && topic is not null)
        {
            cursor = cursor with { NextOffset = storedOffset > 0 ? storedOffset : topic.FirstRetainedOffset };
        }

        var page = state.Topics.ReadPage(Topic, cursor, Limit);

        // Reject the read if an unknown consumer would skip messages and has sent no topic ID. The topic may have been
        // deleted and recreated, which also deletes its consumers. The offset would then refer to the old topic.
        var wouldSkip = isNewConsumer && Cursor.TopicId == 0 && Cursor.NextOffset > topic!.FirstRetainedOffset;
        if (wouldSkip && page is null or { Kind: TopicPageKind.Messages })
        {
            page = new TopicPage(TopicPageKind.OffsetOutOfRange, topic!.Id, [])
            {
                NextCursor = new TopicCursor(topic.Id, topic.FirstRetainedOffset),
                CursorError = CursorError.UnknownConsumer,
            };
        }

        return new Start(cursor, page, isNewConsumer);
    }

    /// <summary>The position at which a read starts, and the first page of messages at that position.</summary>
    /// <param name="Page">The first page, or null if the cursor is at the end of the topic.</param>
    internal sealed record Start(TopicCursor Cursor, TopicPage? Page, bool IsNewConsumer);
}
