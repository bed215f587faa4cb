using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Features;

/// <summary>Publishes and reads the messages of topics.</summary>
internal static class MessageOperations
{
    /// <summary>
    /// The longest time that a read may wait for a message. Proxies tend to drop a connection that is silent for
    /// longer.
    /// </summary>
    public static readonly TimeSpan MaxWait = ProtocolLimits.MaxMessageWait;

    public static readonly CommandOperation<PublishRequest, PublishResponse> Publish = new(TopicTranslation.Publish);

    public static readonly ActionOperation<ReadMessagesRequest, MessagePage> Read = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request =>
            TopicRules.ValidateName(request.Name)
            ?? MessageRead.ValidateStart(request.Start)
            ?? Page.ValidateLimit(request.HasLimit, request.Limit)
            ?? ValidateWait(request.Wait, MaxWait),
        Run = ReadAsync,
    };

    public static readonly ServerStreamOperation<WatchTopicRequest, MessagePage> Watch = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => TopicRules.ValidateName(request.Name) ?? MessageRead.ValidateStart(request.Start),
        Run = (request, call, cancellation) => new Subscription(request, call).RunAsync(cancellation),
    };

    private static async Task<OperationResult<MessagePage>> ReadAsync(ReadMessagesRequest request, OperationCall call)
    {
        var read = MessageRead.From(request);
        var start = await read.StartAsync(call);
        if (start.IsError)
        {
            return start.Error;
        }

        var (cursor, page) = start.Value;
        var frame = page is null
            ? await WaitForMessagesAsync(read, cursor, request.Wait?.ToMs() ?? 0, call)
            : ToFrame(page, read.Topic, call.Caller);

        // Check the permission again, because it may have been revoked while the read waited for messages.
        if (call.Caller.CheckPermission(Permission.Read, read.Topic) is { } denial)
        {
            return denial;
        }

        return frame;
    }

    /// <summary>Waits for a new message in a topic. Returns a reply without messages if none arrives in time.</summary>
    private static async Task<OperationResult<MessagePage>> WaitForMessagesAsync(
        MessageRead read,
        TopicCursor cursor,
        long waitMs,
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

    public static MessagePage ToEmptyFrame(TopicCursor cursor) =>
        new() { TopicId = cursor.TopicId, NextOffset = cursor.NextOffset };

    public static OperationResult<MessagePage> ToFrame(TopicPage page, string topic, Caller caller) =>
        page.Kind switch
        {
            TopicPageKind.TopicNotFound => TopicErrors.TopicNotFound(topic),
            TopicPageKind.OffsetOutOfRange => TopicErrors.OffsetOutOfRange(page, topic),
            _ => new MessagePage
            {
                TopicId = page.TopicId,
                Messages = { page.Messages.Select(message => ToMessage(message, page.TopicId, caller)) },
                NextOffset = page.NextCursor.NextOffset,
            },
        };

    public static Message ToMessage(StoredMessage stored, ulong topicId, Caller caller)
    {
        var message = new Message
        {
            Offset = stored.Offset,
            TopicId = topicId,
            PublishedAt = ProtobufTime.ToTimestamp(stored.PublishedAtMs),
            ContentType = stored.ContentType,
            // No copy is needed, because the state machine never overwrites a stored message.
            Data = UnsafeByteOperations.UnsafeWrap(stored.Data),
        };
        if (!stored.EncodedHeaders.IsEmpty)
        {
            message.Headers.Add(DecodeVisibleHeaders(stored, caller));
        }

        return message;
    }

    private static Dictionary<string, string> DecodeVisibleHeaders(StoredMessage stored, Caller caller)
    {
        var headers = stored.DecodeHeaders();
        DeadLetterHeaders.HideErrors(headers, (topic, name) => ConsumerOperations.MaySeeErrors(caller, topic, name));
        return headers;
    }
}
