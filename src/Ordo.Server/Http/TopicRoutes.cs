using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Server.Access;
using Ordo.Server.Http.OpenApi;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// <c>/v1/topics</c> and <c>/v1/topics/{name}</c>: list, show, create, change and remove topics, and move their
/// readers.
/// </summary>
internal sealed class TopicRoutes(MemberFace face)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var list = new NamedList<TopicView>(
            face,
            "topic",
            static (state, after, limit) => state.Topics.List(after, limit),
            static topic => topic.Name,
            WriteMembers
        );
        var name = Describe.InPath("name", Schemas.Name, "The topic.");
        routes
            .MapGet("/v1/topics", list.AnswerAsync)
            .As(
                list.AnswerAsync,
                "topics",
                "listTopics",
                "The topics in ordinal order of their names.",
                Describe.InQuery("after", Schemas.Text, "Only names behind this one."),
                Describe.InQuery("limit", Schemas.Positive, "At most so many; all when it is not given."),
                Describe.InReadLevel(),
                Describe.Answers(
                    200,
                    "The topics. A long list is read while it is sent, as that of sequences is.",
                    Schemas.TopicList
                ),
                Describe.Refuses(400, 503)
            );
        routes
            .MapGet("/v1/topics/{name}", ShowAsync)
            .As(
                ShowAsync,
                "topics",
                "showTopic",
                "One topic.",
                name,
                Describe.InReadLevel(),
                Describe.Answers(200, "The topic; first is one behind last when no message is kept.", Schemas.Topic),
                Describe.Refuses(400, 404, 503)
            );
        MapWrites(routes, name);
        MapReaders(routes, name);
    }

    private void MapWrites(IEndpointRouteBuilder routes, Action<Microsoft.OpenApi.OpenApiOperation> name)
    {
        routes
            .MapPut("/v1/topics/{name}", CreateAsync)
            .NeedsRight(Right.Take)
            .As(
                CreateAsync,
                "topics",
                "createTopic",
                "Creates a topic. The first message does so too, without limits.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.TopicLimitsBody),
                Describe.Answers(201, "It was created.", Schemas.Topic),
                Describe.Answers(200, "It was there, just as asked for.", Schemas.Topic),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPatch("/v1/topics/{name}", ChangeAsync)
            .As(
                ChangeAsync,
                "topics",
                "changeTopic",
                "Gives a topic other limits, which may let messages go at once. What is left out stays as it is.",
                name,
                Describe.InSession(),
                Describe.Body(Schemas.TopicLimitsBody),
                Describe.Answers(200, "The topic as it is now.", Schemas.Topic),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/topics/{name}", RemoveAsync)
            .As(
                RemoveAsync,
                "topics",
                "removeTopic",
                "Removes a topic with its messages, readers and checkpoints.",
                name,
                Describe.InSession(),
                Describe.Answers(204, "It was removed."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private void MapReaders(IEndpointRouteBuilder routes, Action<Microsoft.OpenApi.OpenApiOperation> name)
    {
        var reader = Describe.InPath("reader", Schemas.Name, "The reader.");
        routes
            .MapPut("/v1/topics/{name}/readers/{reader}", MoveAsync)
            .NeedsRight(Right.Read)
            .As(
                MoveAsync,
                "topics",
                "moveReader",
                "Moves a reader, also back: it goes on with the message of this offset.",
                name,
                reader,
                Describe.InSession(),
                Describe.Body(Schemas.ReaderPlace),
                Describe.Answers(204, "It was moved."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/topics/{name}/readers/{reader}", ForgetAsync)
            .NeedsRight(Right.Read)
            .As(
                ForgetAsync,
                "topics",
                "forgetReader",
                "Forgets a reader and its place.",
                name,
                reader,
                Describe.InSession(),
                Describe.Answers(204, "It was forgotten."),
                Describe.Refuses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    /// <summary>The name in the path; false when it cannot be one, and then the problem is written.</summary>
    internal static bool TryName(HttpContext context, out string name) =>
        SequenceRoutes.TryName(context, out name, "topic");

    private async Task ShowAsync(HttpContext context)
    {
        if (
            TryName(context, out var name)
            && await face.ReadAsync(context, state => new Found(state.Topics.Find(name))) is { } found
        )
        {
            Write(context.Response, name, found);
        }
    }

    private async Task CreateAsync(HttpContext context)
    {
        if (
            TryName(context, out var name)
            && await face.SubmitAsync<SetTopicCommand>(context, name, TopicBody.TryReadCreation) is { } result
        )
        {
            context.Response.StatusCode = result.Existed ? StatusCodes.Status200OK : StatusCodes.Status201Created;
            context.Response.Headers.Location = $"/v1/topics/{name}";
            await ShowNowAsync(context, name);
        }
    }

    private async Task ChangeAsync(HttpContext context)
    {
        if (
            !TryName(context, out var name)
            || await face.ReadAsync(context, state => new Found(state.Topics.Find(name))) is not { } found
        )
        {
            return;
        }

        if (found.Topic is not { } topic)
        {
            CommandProblem.UnknownTopic(name).Write(context.Response);
        }
        else if (await face.SubmitAsync(context, name, TopicBody.Change(topic.Limits)) is not null)
        {
            await ShowNowAsync(context, name);
        }
    }

    private async Task RemoveAsync(HttpContext context)
    {
        if (TryName(context, out var name))
        {
            await face.CarryOutAsync(context, new RemoveTopicCommand(name));
        }
    }

    private async Task MoveAsync(HttpContext context)
    {
        if (
            TryName(context, out var name)
            && await face.SubmitAsync(context, name, TopicBody.PlaceOf(ReaderOf(context))) is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private Task ForgetAsync(HttpContext context) =>
        face.CarryOutAsync(
            context,
            new MoveReaderCommand((string)context.Request.RouteValues["name"]!, ReaderOf(context), Next: 0)
        );

    private static string ReaderOf(HttpContext context) => (string)context.Request.RouteValues["reader"]!;

    /// <summary>
    /// Answers a change with the topic as it stands now; when that cannot be read any more, the answer is cut off.
    /// </summary>
    private async Task ShowNowAsync(HttpContext context, string name)
    {
        if (await face.ReadOnAsync(context, state => new Found(state.Topics.Find(name))) is { } found)
        {
            Write(context.Response, name, found);
        }
    }

    private static void Write(HttpResponse response, string name, Found found)
    {
        if (found.Topic is { } topic)
        {
            Json.Write(response, writer => WriteMembers(writer, topic));
        }
        else
        {
            CommandProblem.UnknownTopic(name).Write(response);
        }
    }

    private static void WriteMembers(Utf8JsonWriter writer, TopicView topic)
    {
        writer.WriteString("name", topic.Name);
        writer.WriteNumber("id", topic.Id);
        writer.WriteNumber("first", topic.First);
        writer.WriteNumber("last", topic.Last);
        writer.WriteNumber("bytes", topic.Bytes);
        writer.WriteStartObject("limits");
        writer.WriteNumber("maxMessages", topic.Limits.MaxMessages);
        writer.WriteNumber("maxBytes", topic.Limits.MaxBytes);
        writer.WriteNumber("maxAgeMs", topic.Limits.MaxAgeMs);
        writer.WriteBoolean("onlyCovered", topic.Limits.OnlyCovered);
        writer.WriteEndObject();
        writer.WriteNumber("checkpoint", topic.Checkpoint);
        writer.WriteStartObject("readers");
        foreach (var (reader, next) in topic.Readers)
        {
            writer.WriteNumber(reader, next);
        }

        writer.WriteEndObject();
    }

    private sealed record Found(TopicView? Topic);
}
