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
internal sealed class TopicEndpoints(HttpFrontEnd frontEnd)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        var list = new PagedListEndpoint<TopicDescription>(
            frontEnd,
            "topic",
            static (state, after, limit) => state.Topics.List(after, limit),
            static topic => topic.Name,
            WriteProperties
        );
        var name = ApiDocs.PathParameter("name", OpenApiSchemas.ResourceName, "The topic.");
        routes
            .MapGet("/v1/topics", list.HandleAsync)
            .WithApiDocsAndValidation(
                list.HandleAsync,
                "topics",
                "listTopics",
                "The topics in ordinal order of their names.",
                ApiDocs.QueryParameter("after", OpenApiSchemas.AnyString, "Only names behind this one."),
                ApiDocs.QueryParameter(
                    "limit",
                    OpenApiSchemas.PositiveInteger,
                    "At most so many; all when it is not given."
                ),
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The topics. A long list is read while it is sent, as that of sequences is.",
                    OpenApiSchemas.TopicList
                ),
                ApiDocs.ProblemResponses(400, 503)
            );
        routes
            .MapGet("/v1/topics/{name}", GetAsync)
            .WithApiDocsAndValidation(
                GetAsync,
                "topics",
                "getTopic",
                "One topic.",
                name,
                ApiDocs.ReadLevelParameter(),
                ApiDocs.DescribeResponse(
                    200,
                    "The topic; first is one behind last when no message is kept.",
                    OpenApiSchemas.Topic
                ),
                ApiDocs.ProblemResponses(400, 404, 503)
            );
        MapCreateUpdateRemoveEndpoints(routes, name);
        MapConsumerEndpoints(routes, name);
    }

    private void MapCreateUpdateRemoveEndpoints(
        IEndpointRouteBuilder routes,
        Action<Microsoft.OpenApi.OpenApiOperation> name
    )
    {
        routes
            .MapPut("/v1/topics/{name}", CreateAsync)
            .RequirePermission(Permission.Write)
            .WithApiDocsAndValidation(
                CreateAsync,
                "topics",
                "createTopic",
                "Creates a topic. The first message does so too, without limits.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.TopicRetentionRequest),
                ApiDocs.DescribeResponse(201, "It was created.", OpenApiSchemas.Topic),
                ApiDocs.DescribeResponse(200, "It was there, just as asked for.", OpenApiSchemas.Topic),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapPatch("/v1/topics/{name}", UpdateRetentionAsync)
            .WithApiDocsAndValidation(
                UpdateRetentionAsync,
                "topics",
                "updateTopic",
                "Gives a topic other limits, which may let messages go at once. What is left out stays as it is.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.TopicRetentionRequest),
                ApiDocs.DescribeResponse(200, "The topic as it is now.", OpenApiSchemas.Topic),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/topics/{name}", RemoveAsync)
            .WithApiDocsAndValidation(
                RemoveAsync,
                "topics",
                "removeTopic",
                "Removes a topic with its messages, readers and checkpoints.",
                name,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeResponse(204, "It was removed."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    private void MapConsumerEndpoints(IEndpointRouteBuilder routes, Action<Microsoft.OpenApi.OpenApiOperation> name)
    {
        var consumer = ApiDocs.PathParameter("reader", OpenApiSchemas.ResourceName, "The reader.");
        routes
            .MapPut("/v1/topics/{name}/readers/{reader}", SetConsumerOffsetAsync)
            .RequirePermission(Permission.Read)
            .WithApiDocsAndValidation(
                SetConsumerOffsetAsync,
                "topics",
                "setConsumerOffset",
                "Moves a reader, also back: it goes on with the message of this offset.",
                name,
                consumer,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeRequestBody(OpenApiSchemas.SetConsumerOffsetRequest),
                ApiDocs.DescribeResponse(204, "It was moved."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
        routes
            .MapDelete("/v1/topics/{name}/readers/{reader}", RemoveConsumerAsync)
            .RequirePermission(Permission.Read)
            .WithApiDocsAndValidation(
                RemoveConsumerAsync,
                "topics",
                "removeConsumer",
                "Forgets a reader and its place.",
                name,
                consumer,
                ApiDocs.SessionHeaderParameters(),
                ApiDocs.DescribeResponse(204, "It was forgotten."),
                ApiDocs.ProblemResponses(400, 404, 409, 413, 415, 503, 504)
            );
    }

    /// <summary>The name in the path; false when it cannot be one, and then the problem is written.</summary>
    internal static bool TryGetRouteNameOrWriteProblem(HttpContext context, out string name) =>
        SequenceEndpoints.TryGetRouteNameOrWriteProblem(context, out name, "topic");

    private async Task GetAsync(HttpContext context)
    {
        if (
            TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.ReadStateOrWriteProblemAsync(context, state => new TopicLookupResult(
                state.Topics.Find(name)
            ))
                is { } found
        )
        {
            WriteResponse(context.Response, name, found);
        }
    }

    private async Task CreateAsync(HttpContext context)
    {
        if (
            TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync<SetTopicCommand>(
                context,
                name,
                TopicBodyParser.TryReadCreateBody
            )
                is { } result
        )
        {
            context.Response.StatusCode = result.AlreadyExisted
                ? StatusCodes.Status200OK
                : StatusCodes.Status201Created;
            context.Response.Headers.Location = $"/v1/topics/{name}";
            await WriteCurrentTopicAsync(context, name);
        }
    }

    private async Task UpdateRetentionAsync(HttpContext context)
    {
        if (
            !TryGetRouteNameOrWriteProblem(context, out var name)
            || await frontEnd.ReadStateOrWriteProblemAsync(context, state => new TopicLookupResult(
                state.Topics.Find(name)
            ))
                is not { } found
        )
        {
            return;
        }

        if (found.Topic is not { } topic)
        {
            CommandProblemFactory.UnknownTopic(name).Write(context.Response);
        }
        else if (
            await frontEnd.SubmitOrWriteProblemAsync(context, name, TopicBodyParser.CreateUpdateParser(topic.Retention))
            is not null
        )
        {
            await WriteCurrentTopicAsync(context, name);
        }
    }

    private async Task RemoveAsync(HttpContext context)
    {
        if (TryGetRouteNameOrWriteProblem(context, out var name))
        {
            await frontEnd.SubmitAndRespondNoContentAsync(context, new RemoveTopicCommand(name));
        }
    }

    private async Task SetConsumerOffsetAsync(HttpContext context)
    {
        if (
            TryGetRouteNameOrWriteProblem(context, out var name)
            && await frontEnd.SubmitOrWriteProblemAsync(
                context,
                name,
                TopicBodyParser.CreateConsumerOffsetParser(GetConsumerName(context))
            )
                is not null
        )
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private Task RemoveConsumerAsync(HttpContext context) =>
        frontEnd.SubmitAndRespondNoContentAsync(
            context,
            new SetConsumerOffsetCommand(
                (string)context.Request.RouteValues["name"]!,
                GetConsumerName(context),
                NextOffset: 0
            )
        );

    private static string GetConsumerName(HttpContext context) => (string)context.Request.RouteValues["reader"]!;

    /// <summary>
    /// Answers a change with the topic as it stands now; when that cannot be read any more, the answer is cut off.
    /// </summary>
    private async Task WriteCurrentTopicAsync(HttpContext context, string name)
    {
        if (
            await frontEnd.ReadLocalStateOrAbortAsync(context, state => new TopicLookupResult(
                state.Topics.Find(name)
            )) is
            { } found
        )
        {
            WriteResponse(context.Response, name, found);
        }
    }

    private static void WriteResponse(HttpResponse response, string name, TopicLookupResult found)
    {
        if (found.Topic is { } topic)
        {
            JsonResponse.Write(response, writer => WriteProperties(writer, topic));
        }
        else
        {
            CommandProblemFactory.UnknownTopic(name).Write(response);
        }
    }

    private static void WriteProperties(Utf8JsonWriter writer, TopicDescription topic)
    {
        writer.WriteString("name", topic.Name);
        writer.WriteNumber("id", topic.Id);
        writer.WriteNumber("first", topic.FirstRetainedOffset);
        writer.WriteNumber("last", topic.LastOffset);
        writer.WriteNumber("bytes", topic.SizeBytes);
        writer.WriteStartObject("limits");
        writer.WriteNumber("maxMessages", topic.Retention.MaxMessages);
        writer.WriteNumber("maxBytes", topic.Retention.MaxBytes);
        writer.WriteNumber("maxAgeMs", topic.Retention.MaxAgeMs);
        writer.WriteBoolean("onlyCovered", topic.Retention.RequireCheckpoint);
        writer.WriteEndObject();
        writer.WriteNumber("checkpoint", topic.CheckpointOffset);
        writer.WriteStartObject("readers");
        foreach (var (consumer, next) in topic.NextOffsetByConsumer)
        {
            writer.WriteNumber(consumer, next);
        }

        writer.WriteEndObject();
    }

    private sealed record TopicLookupResult(TopicDescription? Topic);
}
