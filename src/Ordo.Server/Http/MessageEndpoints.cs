using System.Buffers;
using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary><c>/v1/topics/{name}/messages</c>: publish, read, wait for messages, or follow them as events.</summary>
internal sealed class MessageEndpoints(HttpFrontEnd frontEnd, CancellationToken stopping)
{
    private readonly MessageSseStreamer _eventStream = new(frontEnd, TimeProvider.System, stopping);

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The topic.");
        routes
            .MapPost("/v1/topics/{name}/messages", PublishAsync)
            .RequirePermission(Permission.Write)
            .WithMetadata(RequestBody.NoKestrelSizeLimitMetadata)
            .WithApiDocsAndValidation(
                PublishAsync,
                "topics",
                "publishMessage",
                $"Publishes a message: the body as it is, at most {TopicRules.MaxMessageBytes} bytes. Its type is kept with it.",
                name,
                ApiDocs.QueryParameter(
                    "create",
                    OpenApiSchemas.BooleanWithDefault(true),
                    "Whether an unknown topic is created, without limits."
                ),
                ApiDocs.QueryParameter(
                    "lines",
                    OpenApiSchemas.BooleanWithDefault(false),
                    $"Whether each line of the body is a message of its own, {TopicRules.MaxMessagesPerPublish} at most; all are published in a row, or none."
                ),
                ApiDocs.HeaderParameter(
                    RequestParameterValidator.IdempotencyKeyHeader,
                    OpenApiSchemas.IdempotencyKey,
                    "With a key, the same request is executed once and answered the same until the key expires."
                ),
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody("*/*", OpenApiSchemas.BinaryBody),
                ApiDocs.DescribeResponse(
                    200,
                    "The offset of the message; of the first one when there are several.",
                    OpenApiSchemas.PublishResponse
                ),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 422, 503, 504)
            );
        routes
            .MapGet("/v1/topics/{name}/messages", ReadOrStreamMessagesAsync)
            .WithMetadata(_eventStream)
            .WithApiDocsAndValidation(
                ReadOrStreamMessagesAsync,
                "topics",
                "readMessages",
                "Reads messages from an offset on, waits for them, or follows them as server-sent events.",
                name,
                ApiDocs.QueryParameter(
                    "from",
                    OpenApiSchemas.CursorOrOffset,
                    "To continue a read, the 'cursor' of an earlier response. To begin one, an offset. The "
                        + "default is the consumer's stored offset, or else the first retained message."
                ),
                ApiDocs.QueryParameter(
                    "limit",
                    OpenApiSchemas.PositiveInteger,
                    $"At most so many. No page has more than {TopicTable.MaxPageMessages} messages, nor many more bytes than 256 KiB."
                ),
                ApiDocs.QueryParameter(
                    "wait",
                    OpenApiSchemas.AnyString,
                    "How long to wait when there is no message yet, such as 500ms, 30s or 5m, which is the most."
                ),
                ApiDocs.QueryParameter(
                    MessageQuery.ConsumerQueryParameterName,
                    OpenApiSchemas.ResourceName,
                    "The name of the consumer. With from, its place is kept first: everything before is done."
                ),
                ApiDocs.ReadLevelParameter(),
                ApiDocs.HeaderParameter(
                    MessageQuery.LastEventIdHeader,
                    OpenApiSchemas.AnyString,
                    "The id of an event: goes on behind it, whatever from says."
                ),
                ApiDocs.DescribeResponse(
                    200,
                    "The messages, and the cursor at which to continue. There are none at the end of the topic.",
                    OpenApiSchemas.MessagePage
                ),
                ApiDocs.DescribeAlternativeContentType(
                    200,
                    MessageSseStreamer.ContentType,
                    OpenApiSchemas.AnyString,
                    "With Accept: text/event-stream, each message is an event when it comes. When messages are gone, an event offset-out-of-range tells where to go on, and is the last one."
                ),
                ApiDocs.ProblemResponses(400, 404, 409, 410, 503, 504)
            );
        routes
            .MapPost("/v1/topics/{name}/messages/{offset}/skip", SkipMessageAsync)
            .WithApiDocsAndValidation(
                SkipMessageAsync,
                "topics",
                "skipMessage",
                "Has replicas leave out a message that they cannot apply.",
                name,
                ApiDocs.PathParameter("offset", OpenApiSchemas.PositiveInteger, "The message."),
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeResponse(204, "Replicas go on behind it."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task PublishAsync(HttpContext context)
    {
        if (!TopicEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            return;
        }

        var (body, rejection) = await RequestBody.ReadBytesAsync(context.Request, TopicRules.MaxMessageBytes);
        if (rejection is { } bodyProblem)
        {
            bodyProblem.Write(context.Response);
        }
        else if (
            !TryParsePublishRequest(context.Request, name, body, out var command, out var session, out var problem)
        )
        {
            problem.Write(context.Response);
        }
        else if (await frontEnd.SubmitOrWriteProblemAsync(context, command, session) is { } result)
        {
            JsonResponse.Write(context.Response, writer =>
            {
                writer.WriteString("name", name);
                writer.WriteNumber("offset", result.FirstIdOrOffset);
                if (command.IdempotencyKey is not null)
                {
                    writer.WriteString("keyExpires", UnixTime.ToIsoString(result.IdempotencyKeyExpiresAtMs));
                }
            });
        }
    }

    private static bool TryParsePublishRequest(
        HttpRequest request,
        string name,
        ReadOnlySequence<byte> body,
        out PublishCommand command,
        out SessionRequestId? session,
        out HttpProblem problem
    )
    {
        command = null!;
        if (!SessionHeaders.TryRead(request.Headers, out session, out problem))
        {
            return false;
        }

        var (create, isLines) = (true, false);
        var invalidParameter =
            !NextIdsEndpoint.TryParseBoolean(request.Query["create"], defaultValue: true, out create) ? "create"
            : !NextIdsEndpoint.TryParseBoolean(request.Query["lines"], defaultValue: false, out isLines) ? "lines"
            : null;
        if (invalidParameter is not null)
        {
            problem = HttpProblem.Invalid(
                $"{invalidParameter} is {ClientInputText.QuoteAndTruncate(request.Query[invalidParameter])}; allowed: true or false."
            );
            return false;
        }

        var (data, type, keys) = (
            body.ToArray(),
            request.ContentType ?? "",
            request.Headers[RequestParameterValidator.IdempotencyKeyHeader]
        );
        command = new PublishCommand(
            name,
            isLines ? LineMessageSplitter.Split(data, type) : [new MessageContent(data, type)],
            create,
            keys.Count == 0 ? null : keys.ToString()
        );
        var error =
            keys.Count > 1
                ? $"{RequestParameterValidator.IdempotencyKeyHeader} must be given once."
                : command.Validate();
        problem = error is null ? default : HttpProblem.Invalid(error);
        return error is null;
    }

    private async Task ReadOrStreamMessagesAsync(HttpContext context)
    {
        if (!TopicEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            return;
        }

        if (!MessageQuery.TryRead(context.Request, name, out var query, out var problem))
        {
            problem.Write(context.Response);
        }
        else if (
            await ReadFirstPageAsync(context, query) is { } found
            && await StoreConsumerOffsetAsync(context, query, found)
        )
        {
            var isRemoved =
                found.Page is { Kind: TopicPageKind.TopicNotFound } && !found.StartCursor.IsAtStartWithoutTopicId;
            if (MessageSseStreamer.IsEventStreamRequest(context) && !isRemoved)
            {
                var sendsCursor = found.Page is null && query.StartCursor.TopicId == 0;
                await _eventStream.SendAsync(context, name, found.StartCursor, sendsCursor);
            }
            else if ((found.Page ?? await WaitForMessagesAsync(context, query, found.StartCursor)) is { } page)
            {
                WritePageIfStillPermitted(context, name, page);
            }
        }
    }

    /// <summary>Reads the first page. Returns null after it has written a problem.</summary>
    private async Task<FirstPageResult?> ReadFirstPageAsync(HttpContext context, MessageQuery query)
    {
        var found = await frontEnd.ReadStateOrWriteProblemAsync(context, state => ReadFirstPage(state, query));
        var mayBeAhead =
            found?.Page
                is { Kind: TopicPageKind.TopicNotFound }
                    or {
                        CursorError: CursorError.TopicIdMismatch or CursorError.BeyondEnd or CursorError.UnknownConsumer
                    }
            && !query.StartCursor.IsAtStartWithoutTopicId;
        if (!mayBeAhead || context.Request.Query["read"] != "local")
        {
            return found;
        }

        // The cursor may come from a member that is ahead of this one, so only current state can reject it.
        var current = await frontEnd.MemberHost.ReadAsync(
            state => ReadFirstPage(state, query),
            local: false,
            frontEnd.RequestTimeout
        );
        return HttpFrontEnd.GetValueOrWriteProblem(context, current);
    }

    private static FirstPageResult ReadFirstPage(OrdoState state, MessageQuery query)
    {
        var cursor = state.Topics.BindCursorToTopicId(query.TopicName, query.StartCursor);
        var topic =
            cursor.NextOffset == 0 || query.ConsumerName is not null ? state.Topics.Find(query.TopicName) : null;
        long storedOffset = 0;
        var isNewConsumer =
            query.ConsumerName is { } consumer
            && topic?.NextOffsetByConsumer.TryGetValue(consumer, out storedOffset) == false;
        if (cursor.NextOffset == 0 && topic is not null)
        {
            cursor = new TopicCursor(topic.Id, storedOffset > 0 ? storedOffset : topic.FirstRetainedOffset);
        }

        var page = state.Topics.ReadPage(query.TopicName, cursor, query.MaxMessages);

        // A plain offset does not identify its topic, but the consumer does: it is removed together with the topic.
        var wouldSkip =
            isNewConsumer
            && query.StartCursor.TopicId == 0
            && query.StartCursor.NextOffset > topic!.FirstRetainedOffset;
        if (wouldSkip && page is null or { Kind: TopicPageKind.Messages })
        {
            page = new TopicPage(TopicPageKind.OffsetOutOfRange, topic!.Id, [])
            {
                NextCursor = new TopicCursor(topic.Id, topic.FirstRetainedOffset),
                CursorError = CursorError.UnknownConsumer,
            };
        }

        return new FirstPageResult(cursor, page, isNewConsumer);
    }

    /// <summary>Creates the consumer or stores its offset. Returns false after it has written a problem.</summary>
    /// <remarks>
    /// Not that in a topic which is another one now: the reader would never notice what it misses there.
    /// </remarks>
    private async Task<bool> StoreConsumerOffsetAsync(HttpContext context, MessageQuery query, FirstPageResult found) =>
        query.ConsumerName is null
        || (query.StartCursor.NextOffset == 0 && !found.IsNewConsumer)
        || found.Page is { Kind: not TopicPageKind.Messages }
        || await frontEnd.SubmitOrWriteProblemAsync(
            context,
            new SetConsumerOffsetCommand(
                query.TopicName,
                query.ConsumerName,
                found.StartCursor.NextOffset,
                TopicId: found.StartCursor.TopicId
            ),
            session: null
        )
            is not null;

    /// <summary>
    /// Waits for messages. The page is empty when none came in time; null is a problem, which is written then.
    /// </summary>
    private async Task<TopicPage?> WaitForMessagesAsync(HttpContext context, MessageQuery query, TopicCursor cursor)
    {
        var emptyPage = new TopicPage(TopicPageKind.Messages, cursor.TopicId, []) { NextCursor = cursor };
        if (query.LongPollTimeout == TimeSpan.Zero)
        {
            return emptyPage;
        }

        using var timeoutSource = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeoutSource.CancelAfter(query.LongPollTimeout);
        try
        {
            return HttpFrontEnd.GetValueOrWriteProblem(
                context,
                await frontEnd.MemberHost.WaitForValueAsync(
                    query.TopicName,
                    state => state.Topics.ReadPage(query.TopicName, cursor, query.MaxMessages),
                    local: true,
                    frontEnd.RequestTimeout,
                    timeoutSource.Token
                )
            );
        }
        catch (OperationCanceledException)
        {
            return emptyPage;
        }
    }

    /// <summary>A long poll can outlast the permission that admitted it, so the permission is checked again.</summary>
    private static void WritePageIfStillPermitted(HttpContext context, string name, TopicPage page)
    {
        if (Caller.FromHttpContext(context).CheckPermission(Permission.Read, name) is { } denied)
        {
            denied.Write(context.Response);
            return;
        }

        WritePage(context.Response, name, page);
    }

    private static void WritePage(HttpResponse response, string name, TopicPage page)
    {
        if (page.Kind == TopicPageKind.TopicNotFound)
        {
            CommandProblemFactory.UnknownTopic(name).Write(response);
        }
        else if (page.Kind == TopicPageKind.OffsetOutOfRange)
        {
            OffsetOutOfRangeProblem.Write(response, name, page);
        }
        else if (
            RequestMemoryLimiter.ReserveUntilRequestEnds(response.HttpContext, MessageJson.EstimateBytes(page)) is
            { } busy
        )
        {
            busy.Write(response);
        }
        else
        {
            JsonResponse.Write(response, writer =>
            {
                writer.WriteStartArray("messages");
                foreach (var message in page.Messages)
                {
                    MessageJson.Write(writer, page.TopicId, message);
                }

                writer.WriteEndArray();
                MessageJson.WriteNextCursor(writer, page.NextCursor);
            });
        }
    }

    private async Task SkipMessageAsync(HttpContext context)
    {
        var text = (string)context.Request.RouteValues["offset"]!;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
        {
            HttpProblem
                .Invalid($"The offset is {ClientInputText.QuoteAndTruncate(text)}; allowed: a whole number from 1 on.")
                .Write(context.Response);
        }
        else if (TopicEndpoints.TryGetRouteNameOrWriteProblem(context, out var name))
        {
            await frontEnd.SubmitAndRespondNoContentAsync(context, new SkipMessageCommand(name, offset));
        }
    }

    /// <summary>Where a read begins, and what is there; no page when that offset is not there yet.</summary>
    private sealed record FirstPageResult(TopicCursor StartCursor, TopicPage? Page, bool IsNewConsumer);
}
