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
internal sealed class MessageRoutes(MemberFace face, CancellationToken stopping)
{
    private readonly MessageEvents _events = new(face, TimeProvider.System, stopping);

    public void Map(IEndpointRouteBuilder routes)
    {
        var name = Describe.InPath("name", Schemas.Name, "The topic.");
        routes
            .MapPost("/v1/topics/{name}/messages", PublishAsync)
            .NeedsRight(Right.Take)
            .WithMetadata(RequestBody.OwnLimit)
            .As(
                PublishAsync,
                "topics",
                "publishMessage",
                $"Publishes a message: the body as it is, at most {TopicRules.MaxMessageBytes} bytes. Its type is kept with it.",
                name,
                Describe.InQuery("create", Schemas.Flag(true), "Whether an unknown topic is created, without limits."),
                Describe.InQuery(
                    "lines",
                    Schemas.Flag(false),
                    $"Whether each line of the body is a message of its own, {TopicRules.MaxBatch} at most; all are published in a row, or none."
                ),
                Describe.InHeader(
                    DeclaredParameters.KeyHeader,
                    Schemas.Key,
                    "With a key, the same request is executed once and answered the same until the key expires."
                ),
                Describe.InSession(),
                Describe.Body("*/*", Schemas.Bytes),
                Describe.Answers(
                    200,
                    "The offset of the message; of the first one when there are several.",
                    Schemas.Publication
                ),
                Describe.Refuses(400, 404, 409, 413, 422, 503, 504)
            );
        routes
            .MapGet("/v1/topics/{name}/messages", ReadAsync)
            .WithMetadata(_events)
            .As(
                ReadAsync,
                "topics",
                "readMessages",
                "Reads messages from an offset on, waits for them, or follows them as server-sent events.",
                name,
                Describe.InQuery(
                    "from",
                    Schemas.CursorOrOffset,
                    "To continue a read, the 'cursor' of an earlier response. To begin one, an offset. The "
                        + "default is the consumer's stored offset, or else the first retained message."
                ),
                Describe.InQuery(
                    "limit",
                    Schemas.Positive,
                    $"At most so many. No page has more than {TopicTable.PageMessages} messages, nor many more bytes than 256 KiB."
                ),
                Describe.InQuery(
                    "wait",
                    Schemas.Text,
                    "How long to wait when there is no message yet, such as 500ms, 30s or 5m, which is the most."
                ),
                Describe.InQuery(
                    "as",
                    Schemas.Name,
                    "The name of the reader. With from, its place is kept first: everything before is done."
                ),
                Describe.InReadLevel(),
                Describe.InHeader(
                    MessageQuery.LastEventHeader,
                    Schemas.Text,
                    "The id of an event: goes on behind it, whatever from says."
                ),
                Describe.Answers(
                    200,
                    "The messages, and the cursor at which to continue. There are none at the end of the topic.",
                    Schemas.MessagePage
                ),
                Describe.OrAs(
                    200,
                    MessageEvents.ContentType,
                    Schemas.Text,
                    "With Accept: text/event-stream, each message is an event when it comes. When messages are gone, an event history-gone tells where to go on, and is the last one."
                ),
                Describe.Refuses(400, 404, 409, 410, 503, 504)
            );
        routes
            .MapPost("/v1/topics/{name}/messages/{offset}/skip", SkipAsync)
            .As(
                SkipAsync,
                "topics",
                "skipMessage",
                "Has replicas leave out a message that they cannot apply.",
                name,
                Describe.InPath("offset", Schemas.Positive, "The message."),
                Describe.InSession(),
                Describe.Answers(204, "Replicas go on behind it."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private async Task PublishAsync(HttpContext context)
    {
        if (!TopicRoutes.TryName(context, out var name))
        {
            return;
        }

        var (body, refusal) = await RequestBody.ReadBytesAsync(context.Request, TopicRules.MaxMessageBytes);
        if (refusal is { } refused)
        {
            refused.Write(context.Response);
        }
        else if (!TryParse(context.Request, name, body, out var command, out var session, out var problem))
        {
            problem.Write(context.Response);
        }
        else if (await face.SubmitAsync(context, command, session) is { } result)
        {
            Json.Write(context.Response, writer =>
            {
                writer.WriteString("name", name);
                writer.WriteNumber("offset", result.First);
                if (command.Key is not null)
                {
                    writer.WriteString("keyExpires", UnixTime.ToText(result.KeyExpiresMs));
                }
            });
        }
    }

    private static bool TryParse(
        HttpRequest request,
        string name,
        ReadOnlySequence<byte> body,
        out PublishCommand command,
        out SessionPlace? session,
        out Problem problem
    )
    {
        command = null!;
        if (!SessionHeaders.TryRead(request.Headers, out session, out problem))
        {
            return false;
        }

        var (create, isLines) = (true, false);
        var mistyped =
            !NextRoute.TryFlag(request.Query["create"], fallback: true, out create) ? "create"
            : !NextRoute.TryFlag(request.Query["lines"], fallback: false, out isLines) ? "lines"
            : null;
        if (mistyped is not null)
        {
            problem = Problem.Invalid($"{mistyped} is {Quoted.Text(request.Query[mistyped])}; allowed: true or false.");
            return false;
        }

        var (data, type, keys) = (
            body.ToArray(),
            request.ContentType ?? "",
            request.Headers[DeclaredParameters.KeyHeader]
        );
        command = new PublishCommand(
            name,
            isLines ? MessageLines.Of(data, type) : [new MessageContent(data, type)],
            create,
            keys.Count == 0 ? null : keys.ToString()
        );
        var wrong = keys.Count > 1 ? $"{DeclaredParameters.KeyHeader} must be given once." : command.Check();
        problem = wrong is null ? default : Problem.Invalid(wrong);
        return wrong is null;
    }

    private async Task ReadAsync(HttpContext context)
    {
        if (!TopicRoutes.TryName(context, out var name))
        {
            return;
        }

        if (!MessageQuery.TryRead(context.Request, name, out var query, out var problem))
        {
            problem.Write(context.Response);
        }
        else if (await FindAsync(context, query) is { } found && await KeepPlaceAsync(context, query, found))
        {
            var isRemoved = found.Page is { Kind: TopicPageKind.Unknown } && !found.Place.IsStartOfAnyTopic;
            if (MessageEvents.IsRequested(context) && !isRemoved)
            {
                var sendsCursor = found.Page is null && query.From.Topic == 0;
                await _events.SendAsync(context, name, found.Place, sendsCursor);
            }
            else if ((found.Page ?? await WaitAsync(context, query, found.Place)) is { } page)
            {
                WriteIfStillPermitted(context, name, page);
            }
        }
    }

    /// <summary>Reads the first page. Returns null after it has written a problem.</summary>
    private async Task<Found?> FindAsync(HttpContext context, MessageQuery query)
    {
        var found = await face.ReadAsync(context, state => Find(state, query));
        var mayBeAhead =
            found?.Page
                is { Kind: TopicPageKind.Unknown }
                    or { Error: CursorError.OtherTopic or CursorError.BeyondEnd or CursorError.UnknownConsumer }
            && !query.From.IsStartOfAnyTopic;
        if (!mayBeAhead || context.Request.Query["read"] != "local")
        {
            return found;
        }

        // The cursor may come from a member that is ahead of this one, so only current state can reject it.
        var current = await face.Host.ReadAsync(state => Find(state, query), local: false, face.Deadline);
        return MemberFace.ValueOf(context, current);
    }

    private static Found Find(OrdoState state, MessageQuery query)
    {
        var place = state.Topics.Bind(query.Topic, query.From);
        var topic = place.Next == 0 || query.Reader is not null ? state.Topics.Find(query.Topic) : null;
        long stored = 0;
        var isNewConsumer = query.Reader is { } reader && topic?.Readers.TryGetValue(reader, out stored) == false;
        if (place.Next == 0 && topic is not null)
        {
            place = new TopicPlace(topic.Id, stored > 0 ? stored : topic.First);
        }

        var page = state.Topics.Read(query.Topic, place, query.Limit);

        // A plain offset does not identify its topic, but the consumer does: it is removed together with the topic.
        var wouldSkip = isNewConsumer && query.From.Topic == 0 && query.From.Next > topic!.First;
        if (wouldSkip && page is null or { Kind: TopicPageKind.Messages })
        {
            page = new TopicPage(TopicPageKind.HistoryGone, topic!.Id, [])
            {
                Next = new TopicPlace(topic.Id, topic.First),
                Error = CursorError.UnknownConsumer,
            };
        }

        return new Found(place, page, isNewConsumer);
    }

    /// <summary>Creates the consumer or stores its offset. Returns false after it has written a problem.</summary>
    /// <remarks>
    /// Not that in a topic which is another one now: the reader would never notice what it misses there.
    /// </remarks>
    private async Task<bool> KeepPlaceAsync(HttpContext context, MessageQuery query, Found found) =>
        query.Reader is null
        || (query.From.Next == 0 && !found.IsNewConsumer)
        || found.Page is { Kind: not TopicPageKind.Messages }
        || await face.SubmitAsync(
            context,
            new MoveReaderCommand(query.Topic, query.Reader, found.Place.Next, Id: found.Place.Topic),
            session: null
        )
            is not null;

    /// <summary>
    /// Waits for messages. The page is empty when none came in time; null is a problem, which is written then.
    /// </summary>
    private async Task<TopicPage?> WaitAsync(HttpContext context, MessageQuery query, TopicPlace place)
    {
        var nothing = new TopicPage(TopicPageKind.Messages, place.Topic, []) { Next = place };
        if (query.Wait == TimeSpan.Zero)
        {
            return nothing;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        end.CancelAfter(query.Wait);
        try
        {
            return MemberFace.ValueOf(
                context,
                await face.Host.ReadWhenAsync(
                    query.Topic,
                    state => state.Topics.Read(query.Topic, place, query.Limit),
                    local: true,
                    face.Deadline,
                    end.Token
                )
            );
        }
        catch (OperationCanceledException)
        {
            return nothing;
        }
    }

    /// <summary>A long poll can outlast the permission that admitted it, so the permission is checked again.</summary>
    private static void WriteIfStillPermitted(HttpContext context, string name, TopicPage page)
    {
        if (Caller.Of(context).Check(Right.Read, name) is { } denied)
        {
            denied.Write(context.Response);
            return;
        }

        Write(context.Response, name, page);
    }

    private static void Write(HttpResponse response, string name, TopicPage page)
    {
        if (page.Kind == TopicPageKind.Unknown)
        {
            CommandProblem.UnknownTopic(name).Write(response);
        }
        else if (page.Kind == TopicPageKind.HistoryGone)
        {
            MessageProblem.Write(response, name, page);
        }
        else if (RequestMemory.Reserve(response.HttpContext, MessageJson.EstimateBytes(page)) is { } busy)
        {
            busy.Write(response);
        }
        else
        {
            Json.Write(response, writer =>
            {
                writer.WriteStartArray("messages");
                foreach (var message in page.Messages)
                {
                    MessageJson.Write(writer, page.Topic, message);
                }

                writer.WriteEndArray();
                MessageJson.WriteNext(writer, page.Next);
            });
        }
    }

    private async Task SkipAsync(HttpContext context)
    {
        var text = (string)context.Request.RouteValues["offset"]!;
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var offset))
        {
            Problem
                .Invalid($"The offset is {Quoted.Text(text)}; allowed: a whole number from 1 on.")
                .Write(context.Response);
        }
        else if (TopicRoutes.TryName(context, out var name))
        {
            await face.CarryOutAsync(context, new SkipMessageCommand(name, offset));
        }
    }

    /// <summary>Where a read begins, and what is there; no page when that offset is not there yet.</summary>
    private sealed record Found(TopicPlace Place, TopicPage? Page, bool IsNewConsumer);
}
