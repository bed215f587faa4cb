using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that manage topics.</summary>
internal static class TopicEndpoints
{
    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/topics", ListAsync)
            .Calls(TopicOperations.List)
            .Produces<TopicListResponse>()
            .WithName("listTopics")
            .WithSummary("List the topics, sorted by name in ordinal order")
            .WithDescription(
                "The member reads a long list in parts while it sends the response, so the list is not a "
                    + "snapshot. It may include changes made during the request."
            );
        routes
            .MapGet("/v1/topics/{name}", GetAsync)
            .Calls(TopicOperations.Get)
            .WithName("getTopic")
            .WithSummary("Describe a topic");
        routes
            .MapPut("/v1/topics/{name}", CreateAsync)
            .Calls(TopicOperations.Set)
            .Produces<TopicResponse>(StatusCodes.Status201Created)
            .WithName("createTopic")
            .WithSummary("Create a topic")
            .WithDescription(
                "Returns status 201 if the topic was created, or status 200 if it already exists with the "
                    + "same retention limits."
            );
        routes
            .MapPatch("/v1/topics/{name}", UpdateAsync)
            .Calls(TopicOperations.UpdateRetention)
            .WithName("updateTopic")
            .WithSummary("Change the retention of a topic")
            .WithDescription(
                "Omitted fields keep their values. Messages that exceed the new limits may be removed immediately."
            );
        routes
            .MapPost("/v1/topics/{name}/trim", TrimAsync)
            .Calls(TopicOperations.Trim)
            .WithName("trimTopic")
            .WithSummary("Remove the messages before an offset")
            .WithDescription(
                "Messages after the topic's oldest checkpoint are kept, because applications need them to "
                    + "rebuild their state. In the response, `first` is the oldest remaining offset."
            );
        routes
            .MapDelete("/v1/topics/{name}", RemoveAsync)
            .Calls(TopicOperations.Remove)
            .WithName("removeTopic")
            .WithSummary("Remove a topic with its messages, consumers and checkpoints");
    }

    private static Task ListAsync(
        [Description("Lists only the names that sort after the given name.")] string? after,
        [IntegerRange(1), Description("The maximum number of topics to return. The default is all topics.")]
            long? limit,
        [Description(ListQuery.PrefixHelp)] string? prefix,
        [Description(ListQuery.ContainsHelp)] string? contains,
        RestCall call
    ) =>
        call.SendJsonListAsync(
            "topics",
            call.ListPagesAsync(
                TopicOperations.List,
                new ListQuery(after, limit, prefix, contains),
                reply => reply.Topics,
                topic => topic.Name
            ),
            page => page.Select(TopicResponse.From)
        );

    private static Task<JsonResult<TopicResponse>> GetAsync(string name, RestCall call) =>
        call.RunAsync(TopicOperations.Get, new() { Name = name, Level = call.ReadLevel }, TopicResponse.From);

    private static Task<JsonResult<TopicResponse>> CreateAsync(
        string name,
        JsonBody<RetentionBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        var request = new SetTopicRequest
        {
            Name = name,
            Retention = body.Value.ToRetention(),
            Session = session.Request,
        };
        return call.RunAsync(TopicOperations.Set, request, topic =>
        {
            call.ReportCreated($"/v1/topics/{name}", topic.Existed);
            return TopicResponse.From(topic);
        });
    }

    private static Task<JsonResult<TopicResponse>> UpdateAsync(
        string name,
        JsonBody<RetentionBody> body,
        SessionHeaders session,
        RestCall call
    ) => call.RunAsync(TopicOperations.UpdateRetention, body.Value.ToUpdate(name, session.Request), TopicResponse.From);

    private static Task<JsonResult<TopicResponse>> TrimAsync(
        string name,
        [Description(
            "Messages before this position are removed. Pass an offset, or the `cursor` value of an earlier response."
        )]
            string before,
        SessionHeaders session,
        RestCall call
    )
    {
        var cursor = Cursor.ParseCursorOrOffset(nameof(before), before);
        var request = new TrimRequest
        {
            Topic = name,
            Before = cursor.Next,
            TopicId = cursor.TopicId,
            Session = session.Request,
        };
        return call.RunAsync(TopicOperations.Trim, request, TopicResponse.From);
    }

    private static Task<NoContentResult> RemoveAsync(string name, SessionHeaders session, RestCall call) =>
        call.RunAsync(TopicOperations.Remove, new() { Name = name, Session = session.Request });
}

[Description(
    "The retention limits of a topic. When the topic exceeds a limit, Ordo removes the topic's oldest messages. A "
        + "limit of 0 means no limit."
)]
internal sealed record RetentionBody(
    [property: IntegerRange(0)] long? MaxMessages = null,
    [property: IntegerRange(0)] long? MaxBytes = null,
    [property: IntegerRange(0)] long? MaxAgeMs = null,
    [property: Description(
        "If true, Ordo keeps each message until a checkpoint includes the message's effect, even if the topic exceeds "
            + "its retention limits."
    )]
        bool? OnlyCovered = null
)
{
    public TopicRetention ToRetention() =>
        new()
        {
            MaxMessages = MaxMessages ?? 0,
            MaxBytes = MaxBytes ?? 0,
            MaxAgeMs = MaxAgeMs ?? 0,
            RequireCheckpoint = OnlyCovered ?? false,
        };

    public UpdateRetentionRequest ToUpdate(string name, SessionRequest? session)
    {
        var request = new UpdateRetentionRequest { Name = name, Session = session };
        if (MaxMessages is { } maxMessages)
        {
            request.MaxMessages = maxMessages;
        }

        if (MaxBytes is { } maxBytes)
        {
            request.MaxBytes = maxBytes;
        }

        if (MaxAgeMs is { } maxAgeMs)
        {
            request.MaxAgeMs = maxAgeMs;
        }

        if (OnlyCovered is { } onlyCovered)
        {
            request.RequireCheckpoint = onlyCovered;
        }

        return request;
    }
}

[Description("A topic.")]
internal sealed record TopicResponse(
    string Name,
    [property: Description("The ID of the topic. It changes when the topic is recreated or restored.")] ulong Id,
    [property: Description(
        "The offset of the oldest message that the topic still stores. If the topic is empty, the value is `last` + 1."
    )]
        long First,
    long Last,
    long Bytes,
    RetentionResponse Limits,
    [property: Description("The offset of the newest checkpoint, or 0 if the topic has no checkpoint.")]
        long Checkpoint,
    uint ConsumerCount
)
{
    public static TopicResponse From(Topic topic)
    {
        var retention = topic.Retention;
        var limits = new RetentionResponse(
            retention.MaxMessages,
            retention.MaxBytes,
            retention.MaxAgeMs,
            retention.RequireCheckpoint
        );
        return new(
            topic.Name,
            topic.Id,
            topic.First,
            topic.Last,
            topic.Bytes,
            limits,
            topic.Checkpoint,
            topic.ConsumerCount
        );
    }
}

[Description(
    "The retention limits of a topic. When the topic exceeds a limit, Ordo removes the topic's oldest messages. A "
        + "limit of 0 means no limit."
)]
internal sealed record RetentionResponse(long MaxMessages, long MaxBytes, long MaxAgeMs, bool OnlyCovered);

[Description("Topics in ordinal order of their names.")]
internal sealed record TopicListResponse(IEnumerable<TopicResponse> Topics);

[JsonSerializable(typeof(RetentionBody))]
[JsonSerializable(typeof(TopicListResponse))]
internal sealed partial class TopicJsonContext : JsonSerializerContext;
