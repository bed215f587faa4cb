using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The routes that manage consumers and deliver their messages.</summary>
internal static class ConsumerEndpoints
{
    private const string Path = "/v1/topics/{name}/consumers/{consumer}";
    private const string ConsumerHelp = "The consumer. The caller needs the `write` permission on TOPIC/CONSUMER.";

    public static void Map(IEndpointRouteBuilder routes)
    {
        routes
            .MapGet("/v1/topics/{name}/consumers", ListAsync)
            .Calls(ConsumerOperations.List)
            .WithName("listConsumers")
            .WithSummary("List up to 1,000 consumers of a topic, sorted by name in ordinal order");
        routes
            .MapGet(Path, GetAsync)
            .Calls(ConsumerOperations.Get)
            .WithName("getConsumer")
            .WithSummary("Get the position and lag of a consumer");
        routes
            .MapPut(Path, CreateAsync)
            .Calls(ConsumerOperations.Create)
            .Produces<ConsumerResponse>(StatusCodes.Status201Created)
            .WithName("createConsumer")
            .WithSummary("Create a consumer")
            .WithDescription(
                "By default, the consumer starts at the oldest message. If it already exists, it keeps its "
                    + "position and the status is 200 instead of 201."
            );
        routes
            .MapPatch(Path, UpdateAsync)
            .Calls(ConsumerOperations.Update)
            .WithName("updateConsumer")
            .WithSummary("Move a consumer, also while it is running");
        routes
            .MapDelete(Path, DeleteAsync)
            .Calls(ConsumerOperations.Delete)
            .WithName("deleteConsumer")
            .WithSummary("Delete a consumer");
        routes
            .MapGet(Path + "/messages", FetchAsync)
            .Calls(ConsumerOperations.Fetch)
            .WithName("fetchMessages")
            .WithSummary("Read messages that a consumer has not acknowledged")
            .WithDescription(
                "This changes nothing. Process the messages, and then acknowledge the `ackId` of the page."
            );
        routes
            .MapPost(Path + "/ack", AcknowledgeAsync)
            .Calls(ConsumerOperations.Acknowledge)
            .WithName("acknowledgeMessages")
            .WithSummary("Acknowledge a message and all earlier ones");
        routes
            .MapPost(Path + "/attempts", RecordAttemptsAsync)
            .Calls(ConsumerOperations.RecordAttempts)
            .WithName("recordAttempts")
            .WithSummary("Store the attempts to handle a consumer's next message");
        routes
            .MapPost(Path + "/dead-letter", DeadLetterAsync)
            .Calls(ConsumerOperations.DeadLetter)
            .WithName("deadLetterMessage")
            .WithSummary("Copy a message to a dead-letter topic and acknowledge it, in one step");
        routes
            .MapPost(Path + "/replay", ReplayAsync)
            .Calls(ConsumerOperations.Replay)
            .WithName("replayDeadLetters")
            .WithSummary("Make a consumer fetch its dead letters again");
    }

    private static Task<JsonResult<ConsumerListResponse>> ListAsync(
        string name,
        [Description("Lists only the names that sort after the given name.")] string? after,
        RestCall call
    ) =>
        call.RunAsync(
            ConsumerOperations.List,
            new() { Topic = name, After = after ?? "" },
            reply => new ConsumerListResponse(reply.Consumers.Select(ConsumerResponse.From))
        );

    private static Task<JsonResult<ConsumerResponse>> GetAsync(
        string name,
        [Description("The consumer.")] string consumer,
        RestCall call
    ) => call.RunAsync(ConsumerOperations.Get, new() { Topic = name, Consumer = consumer }, ConsumerResponse.From);

    private static Task<JsonResult<ConsumerResponse>> CreateAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<StartBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        var request = new CreateConsumerRequest
        {
            Topic = name,
            Consumer = consumer,
            Start = body.Value.ToStart(),
            Session = session.Request,
        };
        return call.RunAsync(ConsumerOperations.Create, request, reply =>
        {
            call.ReportCreated($"/v1/topics/{name}/consumers/{consumer}", reply.Existed);
            return ConsumerResponse.From(reply);
        });
    }

    private static Task<JsonResult<ConsumerResponse>> UpdateAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<StartBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        var request = new UpdateConsumerRequest
        {
            Topic = name,
            Consumer = consumer,
            Start = body.Value.ToStart(),
            Session = session.Request,
        };
        return call.RunAsync(ConsumerOperations.Update, request, ConsumerResponse.From);
    }

    private static Task<NoContentResult> DeleteAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            ConsumerOperations.Delete,
            new()
            {
                Topic = name,
                Consumer = consumer,
                Session = session.Request,
            }
        );

    private static Task<JsonResult<FetchResponse>> FetchAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        [IntegerRange(1), Description("The maximum number of messages. A page has at most 1,000.")] long? limit,
        [Description("How long to wait for a message, such as 500ms or 30s, up to 5m.")] string? wait,
        [NotEmpty, Description("The `ackId` of the previous page, to look ahead without acknowledging.")] string? after,
        RestCall call
    )
    {
        var request = new FetchRequest
        {
            Topic = name,
            Consumer = consumer,
            Limit = uint.CreateSaturating(limit ?? 0),
            WaitMs = (uint)DurationParameter.ParseMs(wait, MessageOperations.MaxWaitMs),
            After = after ?? "",
        };
        call.MeasureRepliesWith(reply =>
            ((FetchReply)reply).Deliveries.Sum(delivery => MessageResponse.EstimateBytes(delivery.Message))
        );
        return call.RunAsync(ConsumerOperations.Fetch, request, FetchResponse.From);
    }

    private static Task<NoContentResult> AcknowledgeAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<AckBody> body,
        RestCall call
    ) =>
        call.RunAsync(
            ConsumerOperations.Acknowledge,
            new()
            {
                Topic = name,
                Consumer = consumer,
                AckId = body.Value.AckId,
            }
        );

    private static Task<NoContentResult> RecordAttemptsAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<AttemptsBody> body,
        SessionHeaders session,
        RestCall call
    ) =>
        call.RunAsync(
            ConsumerOperations.RecordAttempts,
            new()
            {
                Topic = name,
                Consumer = consumer,
                AckId = body.Value.AckId,
                Attempts = (int)body.Value.Attempts,
                Error = body.Value.Error ?? "",
                Session = session.Request,
            }
        );

    private static Task<NoContentResult> DeadLetterAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<DeadLetterBody> body,
        RestCall call
    ) =>
        call.RunAsync(
            ConsumerOperations.DeadLetter,
            new()
            {
                Topic = name,
                Consumer = consumer,
                AckId = body.Value.AckId,
                Attempts = (int)body.Value.Attempts,
                Error = body.Value.Error,
                DeadLetterTopic = body.Value.DeadLetterTopic,
            }
        );

    private static Task<JsonResult<ConsumerResponse>> ReplayAsync(
        string name,
        [Description(ConsumerHelp)] string consumer,
        JsonBody<ReplayBody> body,
        SessionHeaders session,
        RestCall call
    )
    {
        var request = new ReplayRequest
        {
            Topic = name,
            Consumer = consumer,
            Session = session.Request,
        };
        if (body.Value.FromOffset is { } offset)
        {
            request.FromOffset = offset;
        }

        return call.RunAsync(ConsumerOperations.Replay, request, ConsumerResponse.From);
    }
}

[Description("The `ackId` of a fetched message or page.")]
internal sealed record AckBody(string AckId);

[Description("The attempts to handle a fetched message.")]
internal sealed record AttemptsBody(
    string AckId,
    [property: IntegerRange(0, int.MaxValue)] long Attempts,
    [property: Description("Why the last attempt failed. Omit it if the attempt has not ended.")] string? Error = null
);

[Description("A fetched message that the consumer gives up on.")]
internal sealed record DeadLetterBody(
    string AckId,
    [property: Description("Another topic, on which the caller needs the `write` permission.")] string DeadLetterTopic,
    [property: IntegerRange(0, int.MaxValue)] long Attempts,
    [property: Description("Why the last attempt failed. It is truncated to 256 characters.")] string Error
);

[Description("The dead letters to replay. The default is all that have not been replayed.")]
internal sealed record ReplayBody(
    [property: IntegerRange(1), Description("Where to start in the dead-letter topic.")] long? FromOffset = null
);

[Description("A consumer of a topic.")]
internal sealed record ConsumerResponse(
    string Topic,
    string Name,
    [property: Description("The offset of the first message that is not acknowledged.")] long NextOffset,
    [property: Description("The number of messages that are not acknowledged.")] long Lag,
    [property: Description("How long ago the oldest retained one of them was published, or 0.")] long LagAgeMs,
    [property: Description("How many of them were trimmed. If any were, the consumer is blocked until it is moved.")]
        long TrimmedCount,
    [property: Description("The recorded attempts to handle the next message.")] int Attempts,
    [property: Description("Why the last of those attempts failed, or null.")] string? Error,
    [property: Description("The topic of the latest dead letters, or null.")] string? DeadLetterTopic,
    [property: Description("The number of dead letters whose replay has not finished.")] long DeadLetterCount,
    bool Replaying
)
{
    public static ConsumerResponse From(Consumer consumer) =>
        new(
            consumer.Topic,
            consumer.Name,
            consumer.NextOffset,
            consumer.Lag,
            consumer.LagAgeMs,
            consumer.TrimmedCount,
            consumer.Attempts,
            RestJson.NullIfEmpty(consumer.Error),
            RestJson.NullIfEmpty(consumer.DeadLetterTopic),
            consumer.DeadLetterCount,
            consumer.Replaying
        );
}

[Description("Consumers in ordinal order of their names.")]
internal sealed record ConsumerListResponse(IEnumerable<ConsumerResponse> Consumers);

[Description("Messages that a consumer has not acknowledged.")]
internal sealed record FetchResponse(
    IEnumerable<MessageResponse> Messages,
    [property: Description(
        "Acknowledges the whole page, or null if there is nothing to acknowledge. During a replay, even a page without "
            + "messages can have one, which passes over the dead letters of other consumers."
    )]
        string? AckId,
    ConsumerResponse Consumer
)
{
    public static FetchResponse From(FetchReply reply) =>
        new(
            reply.Deliveries.Select(ToMessage),
            RestJson.NullIfEmpty(reply.AckId),
            ConsumerResponse.From(reply.Consumer)
        );

    private static MessageResponse ToMessage(Delivery delivery) =>
        MessageResponse.From(delivery.TopicId, delivery.Message) with
        {
            AckId = delivery.AckId,
        };
}

[JsonSerializable(typeof(StartBody))]
[JsonSerializable(typeof(AckBody))]
[JsonSerializable(typeof(AttemptsBody))]
[JsonSerializable(typeof(DeadLetterBody))]
[JsonSerializable(typeof(ReplayBody))]
[JsonSerializable(typeof(ConsumerListResponse))]
[JsonSerializable(typeof(FetchResponse))]
internal sealed partial class ConsumerJsonContext : JsonSerializerContext;
