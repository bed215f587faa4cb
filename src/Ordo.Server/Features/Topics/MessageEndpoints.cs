using System.ComponentModel;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using System.Text.Unicode;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that publish and read the messages of topics.</summary>
internal static class MessageEndpoints
{
    private const string MessageHeadersHeader = "Ordo-Headers";

    /// <summary>A browser sends this header when it reconnects to an event stream.</summary>
    private const string LastEventIdHeader = "Last-Event-ID";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapPost("/v1/topics/{name}/messages", PublishAsync)
            .Calls(MessageOperations.Publish)
            .AcceptsRawBody()
            .WithName("publishMessage")
            .WithSummary("Publish the body as a message")
            .WithDescription(
                "The body can have up to 1,000,000 bytes and any content type. The content type is stored with "
                    + "the message."
            );
        routes
            .MapGet("/v1/topics/{name}/messages", ReadAsync)
            .Calls(MessageOperations.Read, MessageOperations.Subscribe)
            .Produces<MessagePageResponse>(
                additionalContentTypes: MessageEventStream.ContentType,
                contentType: RestJson.ContentType
            )
            .WithName("readMessages")
            .WithSummary("Read a page of messages, or follow them as server-sent events")
            .WithDescription(
                "If you send Accept: text/event-stream, each message arrives as a server-sent event. If the "
                    + "next message has already been removed from the topic, the stream ends with an "
                    + "offset-out-of-range event, which gives the position at which you can continue."
            );
        routes
            .MapPost("/v1/topics/{name}/messages/{offset}/skip", SkipAsync)
            .Calls(MessageOperations.Skip)
            .WithName("skipMessage")
            .WithSummary("Make replicas skip a message that they cannot apply");
    }

    private static async Task<JsonResult<PublishResponse>> PublishAsync(
        string name,
        [Description("Whether to create the topic if it does not exist. The default is true.")] bool? create,
        [Description(
            "Whether to publish each line of the body as a separate message. Either all lines are "
                + "published at consecutive offsets, or none is published."
        )]
            bool? lines,
        [
            IntegerRange(1),
            Description(
                "The offset that you expect the first published message to get. If the topic's next offset is "
                    + "different, nothing is published."
            )
        ]
            long? expectOffset,
        [FromHeader(Name = RestHeaders.IdempotencyKey), NotEmpty, Description(NextBody.KeyHelp)] string? key,
        [
            FromHeader(Name = MessageHeadersHeader),
            Description(
                "The headers of the message, as in `tenant=acme, reason=too%20late`. Values are percent-encoded. "
                    + "The limit is 8,192 bytes, where each header counts 32 bytes besides its name and value."
            )
        ]
            string? headers,
        SessionHeaders session,
        RestCall call
    )
    {
        var messageHeaders = headers is null ? null : ParseHeaders(headers);
        var body = await RequestBody.ReadAsync(call.Request, StateMachine.TopicRules.MaxMessageBytes);
        var request = new PublishRequest
        {
            Topic = name,
            Publication = new Publication(),
            MustExist = create == false,
            Key = IdempotencyKeyHeader.Parse(key) ?? "",
            Session = session.Request,
        };
        foreach (var data in lines == true ? SplitLines(body) : [body])
        {
            request.Publication.Messages.Add(
                new NewMessage
                {
                    Data = UnsafeByteOperations.UnsafeWrap(data),
                    Type = call.Request.ContentType ?? "",
                    Headers = messageHeaders,
                }
            );
        }

        if (MessageOperations.ValidateSharedHeaders(messageHeaders, request.Publication.Messages.Count) is { } error)
        {
            throw BindingException.Invalid(error);
        }

        // Each line becomes a message of its own, with a copy of the content type and the headers.
        RequestBody.Reserve(call.Request, MessageOperations.EstimateBytes(request.Publication));
        if (expectOffset is { } offset)
        {
            request.ExpectOffset = offset;
        }

        return await call.RunAsync(MessageOperations.Publish, request, reply =>
        {
            call.ReportReplayed(reply.Replayed);
            return new PublishResponse(name, reply.First, RestJson.FormatTimeOrNull(reply.KeyExpiresMs));
        });
    }

    /// <remarks>They share one HTTP header, because HTTP/2 and proxies would change the case of their names.</remarks>
    private static MessageHeaders ParseHeaders(string text)
    {
        var headers = new MessageHeaders();
        foreach (var pair in text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                pair.Split('=', 2) is not [var name, var value]
                || !headers.Values.TryAdd(name, Uri.UnescapeDataString(value))
            )
            {
                throw BindingException.InvalidValue(
                    MessageHeadersHeader,
                    pair,
                    "NAME=VALUE pairs with different names, separated by commas"
                );
            }
        }

        return headers;
    }

    /// <summary>
    /// Splits a body into lines, each of which becomes a message. If there are more lines than one request may publish,
    /// splitting stops after the first excess line, which is enough for validation to reject the request.
    /// </summary>
    private static List<ReadOnlyMemory<byte>> SplitLines(ReadOnlyMemory<byte> text)
    {
        var lines = new List<ReadOnlyMemory<byte>>();
        while (!text.IsEmpty && lines.Count <= StateMachine.TopicRules.MaxMessagesPerPublish)
        {
            var end = text.Span.IndexOf((byte)'\n');
            var line = end < 0 ? text : text[..end];
            lines.Add(line.Span.EndsWith("\r"u8) ? line[..^1] : line);
            text = end < 0 ? default : text[(end + 1)..];
        }

        return lines;
    }

    private static async Task<IResult> ReadAsync(
        string name,
        [Description(StartBody.FromHelp + " The default is `oldest`.")] string? from,
        [Description(StartBody.LastHelp)] long? last,
        [Description(StartBody.SinceHelp)] string? since,
        [IntegerRange(1), Description("The maximum number of messages to return. A JSON response has at most 1,000.")]
            long? limit,
        [Description("How long to wait for a message, such as 500ms or 30s, up to 5m.")] string? wait,
        [
            FromHeader(Name = LastEventIdHeader),
            Description(
                "The ID of the last server-sent event that you received. Reading continues after that event, "
                    + "even if another start is set."
            )
        ]
            string? lastEventId,
        RestCall call
    )
    {
        var start = new StartBody(from, last, since).ToStart() ?? new TopicStart();
        start = lastEventId is null ? start : Cursor.Parse(LastEventIdHeader, lastEventId).ToStart();
        var waitMs = (uint)DurationParameter.ParseMs(wait, MessageOperations.MaxWaitMs);
        call.MeasureRepliesWith(frame => ((MessageFrame)frame).Messages.Sum(MessageResponse.EstimateBytes));

        if (MessageEventStream.IsRequested(call.Request.HttpContext))
        {
            var subscription = new SubscribeRequest
            {
                Topic = name,
                Start = start,
                Level = call.ReadLevel,
                WaitForTopic = true,
                ConfirmStart = true,
            };
            var frames = call.Stream(MessageOperations.Subscribe, subscription);
            return new MessageEventStream(frames, start, call.ReportReadLevel, call.Clock);
        }

        var request = new ReadMessagesRequest
        {
            Topic = name,
            Start = start,
            Limit = (uint)Math.Min(limit ?? 0, uint.MaxValue),
            WaitMs = waitMs,
            Level = call.ReadLevel,
        };
        return await call.RunAsync(MessageOperations.Read, request, MessagePageResponse.From);
    }

    private static Task<NoContentResult> SkipAsync(
        string name,
        [IntegerRange(1), Description("The offset of the message to skip.")] long offset,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            MessageOperations.Skip,
            new()
            {
                Topic = name,
                Offset = offset,
                Session = session.Request,
            }
        );
}

[Description("The offset of the published message, or of the first one if there are several.")]
internal sealed record PublishResponse(
    string Name,
    long Offset,
    [property: Description("When the idempotency key expires, in UTC. Present only if the request had a key.")]
        string? KeyExpires = null
);

[Description(
    "Messages from the topic, and the position at which to continue reading. The list is empty if you have "
        + "reached the end of the topic."
)]
internal sealed record MessagePageResponse(IEnumerable<MessageResponse> Messages, long Next, string Cursor)
{
    public static MessagePageResponse From(MessageFrame frame) =>
        new(
            frame.Messages.Select(message => MessageResponse.From(frame.TopicId, message)),
            frame.Next,
            new Cursor(frame.TopicId, frame.Next).ToString()
        );
}

[Description(
    "A message. Its content is in the field `data` if the content is valid UTF-8 and has a text content type, "
        + "such as text/plain or application/json. Otherwise, it is in the field `base64`."
)]
internal sealed record MessageResponse(
    long Offset,
    [property: Description("When the message was published, in UTC.")] string Time,
    [property: Description("The content type.")] string Type,
    [property:
        JsonPropertyOrder(1),
        Description("The position after this message. Pass it as `from` to continue with the next message.")
    ]
        string Cursor,
    string? Data = null,
    byte[]? Base64 = null,
    [property: Description("Present and true if replicas skip this message.")] bool? Skipped = null,
    [property: Description("Present if the message has headers.")] IDictionary<string, string>? Headers = null,
    [property: Description("Present if the message was fetched for a consumer, which acknowledges it with this ID.")]
        string? AckId = null
)
{
    /// <summary>
    /// Additional content types whose messages are returned as text instead of Base64. The form type is included
    /// because <c>curl -d</c> sends it by default.
    /// </summary>
    private static readonly string[] TextContentTypes =
    [
        "application/json",
        "application/xml",
        "application/x-www-form-urlencoded",
    ];

    public static MessageResponse From(ulong topicId, Message message)
    {
        var isText = IsTextContentType(message.Type) && Utf8.IsValid(message.Data.Span);
        return new(
            message.Offset,
            UnixTime.ToIsoString(message.TimeMs),
            message.Type,
            new Cursor(topicId, message.Offset + 1).ToString(),
            isText ? message.Data.ToStringUtf8() : null,
            isText ? null : message.Data.ToByteArray(),
            message.Skipped ? true : null,
            message.Headers?.Values
        );
    }

    /// <summary>
    /// Estimates the size of a message as JSON. An escaped byte can grow to six bytes, as in <c>\u0001</c>.
    /// </summary>
    public static long EstimateBytes(Message message)
    {
        const int FieldBytes = 160;
        var escapedCount = IsTextContentType(message.Type) ? CountUnprintableBytes(message.Data.Span) : 0;
        var headerBytes = 6L * (message.Headers?.CalculateSize() ?? 0);
        return FieldBytes + headerBytes + message.Type.Length + (message.Data.Length * 4L / 3) + (5L * escapedCount);
    }

    /// <remarks>This runs before a reply is admitted, so it must cost much less than sending the reply.</remarks>
    private static int CountUnprintableBytes(ReadOnlySpan<byte> data)
    {
        var (first, last) = (new Vector<byte>((byte)' '), new Vector<byte>((byte)'~'));
        var count = data.Length % Vector<byte>.Count; // The few bytes after the last vector count as unprintable.
        foreach (var bytes in MemoryMarshal.Cast<byte, Vector<byte>>(data))
        {
            count += Vector.CountWhereAllBitsSet(Vector.LessThan(bytes, first) | Vector.GreaterThan(bytes, last));
        }

        return count;
    }

    private static bool IsTextContentType(string type)
    {
        var mediaType = type.Split(';', 2)[0].TrimEnd();
        return mediaType.Length == 0
            || mediaType.StartsWith("text/", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+json", StringComparison.OrdinalIgnoreCase)
            || mediaType.EndsWith("+xml", StringComparison.OrdinalIgnoreCase)
            || TextContentTypes.Contains(mediaType, StringComparer.OrdinalIgnoreCase);
    }
}

/// <summary>Tells a client where to continue reading a topic when the requested position is not available.</summary>
internal sealed record ResumeResponse(long Checkpoint, long Next, string Cursor)
{
    public static ResumeResponse From(ResumePoint resume) =>
        new(resume.CheckpointOffset, resume.NextOffset, new Cursor(resume.TopicId, resume.NextOffset).ToString());
}

[JsonSerializable(typeof(PublishResponse))]
[JsonSerializable(typeof(MessagePageResponse))]
[JsonSerializable(typeof(ResumeResponse))]
internal sealed partial class MessageJsonContext : JsonSerializerContext;
