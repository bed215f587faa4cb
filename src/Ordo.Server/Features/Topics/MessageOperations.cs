using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Admission;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>Publishes and reads the messages of topics.</summary>
internal static class MessageOperations
{
    /// <summary>
    /// The longest time that a read may wait for a message. Proxies tend to drop a connection that is silent for
    /// longer.
    /// </summary>
    public const int MaxWaitMs = 5 * 60 * 1000;

    private const int MessageObjectBytes = 160;
    private const int HeaderObjectBytes = 200;

    public static readonly CommandOperation<PublishRequest, PublishReply> Publish = new(
        Topics.Descriptor,
        nameof(Publish)
    )
    {
        ToCommand = request =>
            ToPublishCommand(
                request.Topic,
                ToContents(request.Publication),
                request.MustExist,
                request.Key,
                request.HasExpectOffset ? request.ExpectOffset : null
            ),
        Session = request => request.Session,
        ToReply = (_, result) => IssuedRange.From(result).ToPublishReply(),
        Errors = [TopicNotFound, OffsetMismatch, IdempotencyKeyReused, KeyQuotaExceeded, TopicQuotaExceeded],
    };

    /// <inheritdoc cref="SequenceOperations.NextStream"/>
    public static readonly DuplexOperation<NextFrame, NextReplyFrame> PublishStream = new(
        Topics.Descriptor,
        nameof(PublishStream),
        Permission.None
    )
    {
        Run = RequestStream.RunAsync,
    };

    public static readonly ActionOperation<ReadMessagesRequest, MessageFrame> Read = new(
        Topics.Descriptor,
        nameof(Read),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Level = request => request.Level,
        Validate = request => ValidateWait(request.WaitMs) ?? MessageRead.From(request).Validate(),
        Run = ReadAsync,
        Errors = [TopicNotFound, OffsetOutOfRange],
    };

    public static readonly ServerStreamOperation<SubscribeRequest, MessageFrame> Subscribe = new(
        Topics.Descriptor,
        nameof(Subscribe),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Level = request => request.Level,
        Validate = request => MessageRead.From(request).Validate(),
        Run = (request, call, cancellation) => new Subscription(request, call).RunAsync(cancellation),
        Errors = [TopicNotFound, OffsetOutOfRange],
    };

    public static readonly CommandOperation<SkipRequest, SkipReply> Skip = new(Topics.Descriptor, nameof(Skip))
    {
        ToCommand = request => new SkipMessageCommand(request.Topic, request.Offset, request.TopicId),
        Session = request => request.Session,
        Errors = [TopicNotFound, MessageNotFound, CheckpointOutdated, TopicQuotaExceeded],
    };

    public static string? ValidateWait(uint waitMs) =>
        waitMs > MaxWaitMs ? $"Invalid wait of {waitMs} ms. Use at most {MaxWaitMs} ms." : null;

    /// <summary>Rejects a small request that would become a huge batch, before any work is done for each copy.</summary>
    public static string? ValidateSharedHeaders(Protocol.V1.MessageHeaders? headers, int messageCount) =>
        StateMachine.MessageHeaders.GetSize(headers?.Values) * messageCount > TopicRules.MaxBatchBytes
            ? "The headers of all messages together are too large. Send fewer messages."
            : null;

    public static PublishCommand ToPublishCommand(NextItem item) =>
        ToPublishCommand(
            item.Name,
            item.Message is { } message ? [ToContent(message)] : ToContents(item.Publication),
            item.MustExist,
            item.Key,
            item.HasExpectOffset ? item.ExpectOffset : null
        );

    /// <summary>Returns how much memory messages hold until they have been published.</summary>
    public static long EstimateBytes(Publication publication) =>
        (CallMemory.CopiesPerMessage * (long)publication.CalculateSize())
        + publication.Messages.Sum(static message => MessageObjectBytes + EstimateHeaderObjectBytes(message));

    /// <summary>Returns how much memory the headers of a message hold besides their text.</summary>
    public static long EstimateHeaderObjectBytes(NewMessage? message) =>
        message?.Headers is { } headers ? (1L + headers.Values.Count) * HeaderObjectBytes : 0;

    private static PublishCommand ToPublishCommand(
        string topic,
        MessageContent[] messages,
        bool mustExist,
        string key,
        long? expectedOffset
    ) => new(topic, messages, CreateIfMissing: !mustExist, NullIfEmpty(key), expectedOffset);

    private static MessageContent[] ToContents(Publication? publication) =>
        publication is null ? [] : [.. publication.Messages.Select(ToContent)];

    private static MessageContent ToContent(NewMessage message) =>
        new(message.Data.Memory, message.Type, message.Headers?.Values);

    private static async Task<OperationResult<MessageFrame>> ReadAsync(ReadMessagesRequest request, OperationCall call)
    {
        var read = MessageRead.From(request);
        var start = await read.StartAsync(call);
        if (start.IsError)
        {
            return start.Error;
        }

        var (cursor, page) = start.Value;
        var frame = page is null
            ? await WaitForMessagesAsync(read, cursor, request.WaitMs, call)
            : ToFrame(page, read.Topic);

        // Check the permission again, because it may have been revoked while the read waited for messages.
        if (call.Caller.CheckPermission(Permission.Read, read.Topic) is { } denial)
        {
            return denial;
        }

        return frame;
    }

    /// <summary>Waits for a new message in a topic. Returns a reply without messages if none arrives in time.</summary>
    private static async Task<OperationResult<MessageFrame>> WaitForMessagesAsync(
        MessageRead read,
        TopicCursor cursor,
        uint waitMs,
        OperationCall call
    )
    {
        if (waitMs == 0)
        {
            return ToEmptyFrame(cursor);
        }

        using var timeout = new TimeoutSource(TimeSpan.FromMilliseconds(waitMs), call.Clock, call.Cancellation);
        try
        {
            return await read.WaitForFrameAsync(cursor, call, waitsForTopic: false, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            return ToEmptyFrame(cursor);
        }
    }

    public static MessageFrame ToEmptyFrame(TopicCursor cursor) =>
        new() { TopicId = cursor.TopicId, Next = cursor.NextOffset };

    public static OperationResult<MessageFrame> ToFrame(TopicPage page, string topic) =>
        page.Kind switch
        {
            TopicPageKind.TopicNotFound => CommandErrors.TopicNotFound(topic),
            TopicPageKind.OffsetOutOfRange => CommandErrors.OffsetOutOfRange(page, topic),
            _ => new MessageFrame
            {
                TopicId = page.TopicId,
                Messages = { page.Messages.Select(ToMessage) },
                Next = page.NextCursor.NextOffset,
            },
        };

    public static Message ToMessage(StoredMessage message) =>
        new()
        {
            Offset = message.Offset,
            TimeMs = message.PublishedAtMs,
            Type = message.ContentType,
            // No copy is needed, because the state machine never overwrites a stored message.
            Data = UnsafeByteOperations.UnsafeWrap(message.Data),
            Skipped = message.IsSkippedByReplicas,
            Headers = message.EncodedHeaders.IsEmpty ? null : new() { Values = { message.DecodeHeaders() } },
        };
}
