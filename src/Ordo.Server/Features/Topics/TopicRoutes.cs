using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Http;
using Ordo.StateMachine;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of topics and their messages.</summary>
internal static class TopicRoutes
{
    /// <summary>This is enough for the largest batch if its data is in Base64.</summary>
    private const int MaxBatchBodyBytes = 2 * 1024 * 1024;

    public static IEnumerable<RestRoute> All =>
        [
            Route(Get, "/v1/topics", TopicOperations.List),
            Route(Put, "/v1/topics/{name}", TopicOperations.Create),
            Route(Get, "/v1/topics/{name}", TopicOperations.Get),
            Route(Patch, "/v1/topics/{name}", TopicOperations.Update),
            Route(Delete, "/v1/topics/{name}", TopicOperations.Delete),
            Route(Post, "/v1/topics/{name}/expire-keys", TopicOperations.ExpireKeys),
            Route(Post, "/v1/topics/{name}/trim", TopicOperations.Trim),
            Route(Post, "/v1/topics/{name}/publish", MessageOperations.Publish, MaxBatchBodyBytes),
            new(Post, "/v1/topics/{name}/messages", MessageOperations.Publish, PublishBodyAsync)
            {
                Name = "PublishBody",
                Description = "The request body and its content type become one message.",
                HasRawBody = true,
                OmittedFields = ["messages"],
            },
            Route(Get, "/v1/topics/{name}/messages", MessageOperations.Read),
            new(Get, "/v1/topics/{name}/watch", MessageOperations.Watch, call =>
                new MessageEventStream(call).RunAsync()
            )
            {
                Description =
                    "Each message is a server-sent event. The header Last-Event-ID continues after an event, and "
                    + "overrides the start. If the next message is not available, the stream ends with the event "
                    + "offset-out-of-range.",
                OmittedFields = ["confirmStart"],
                ResponseContentTypes = [EventStream.ContentType],
            },
        ];

    private static async Task PublishBodyAsync(RestCall call)
    {
        var http = call.Context.Request;
        var body = await RequestBody.ReadAsync(http, TopicRules.MaxMessageBytes);
        var message = new NewMessage
        {
            Data = UnsafeByteOperations.UnsafeWrap(body),
            ContentType = http.ContentType ?? "",
        };
        call.GetRequest<PublishRequest>().Messages.Add(message);
        await call.RunAsync(MessageOperations.Publish);
    }
}
