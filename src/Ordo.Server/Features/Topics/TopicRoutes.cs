using System.Buffers;
using System.Security.Cryptography;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Http;
using Ordo.StateMachine;
using static Microsoft.AspNetCore.Http.HttpMethods;
using static Ordo.Server.Http.RestRoute;

namespace Ordo.Server.Features;

/// <summary>The HTTP routes of topics, their messages and their checkpoints.</summary>
internal static class TopicRoutes
{
    private const string OffsetHeader = "Ordo-Offset";
    private const string TopicIdHeader = "Ordo-Topic-Id";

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
            Route(Post, "/v1/topics/{name}/publish", MessageOperations.Publish) with
            {
                MaxJsonBytes = MaxBatchBodyBytes,
            },
            new(Post, "/v1/topics/{name}/messages", MessageOperations.Publish, PublishBodyAsync)
            {
                Name = "PublishBody",
                Description = "The request body and its content type become one message.",
                HasRawBody = true,
                OmittedFields = ["messages"],
            },
            Route(Get, "/v1/topics/{name}/messages", MessageOperations.Read),
            Route(Post, "/v1/topics/{name}/messages/{offset}/skip", MessageOperations.Skip),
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
            new(Put, "/v1/topics/{name}/checkpoint", CheckpointOperations.Save, SaveCheckpointAsync)
            {
                Description = "The request body is the state. `offset` is required.",
                HasRawBody = true,
                OmittedFields = ["uploadId", "partIndex", "data", "session"],
            },
            new(Get, "/v1/topics/{name}/checkpoint", CheckpointOperations.Get, GetCheckpointAsync)
            {
                Description =
                    $"The headers {OffsetHeader} and {TopicIdHeader} identify the last message that it covers.",
                ResponseContentTypes = [BinaryContentType],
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

    /// <summary>Saves each part of the body with a command. Readers see the checkpoint only after a final one.</summary>
    private static async Task SaveCheckpointAsync(RestCall call)
    {
        var request = call.GetRequest<SaveCheckpointRequest>();
        var offset = request.Offset;
        if (offset == 0)
        {
            throw BindingException.Invalid(
                "The offset is missing or 0. Send that of the last message that the checkpoint covers."
            );
        }

        request.UploadId = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        var parts = RequestBody.ReadPartsAsync(
            call.Context.Request,
            TopicRules.MaxCheckpointBytes,
            TopicRules.MaxCheckpointPartBytes
        );
        await foreach (var data in parts)
        {
            // A checkpoint lets retention trim the messages that it covers, so a forgotten body would lose them.
            if (data.IsEmpty)
            {
                throw BindingException.Invalid("The request has no body. Send the state as the body.");
            }

            request.Data = UnsafeByteOperations.UnsafeWrap(data);
            if ((await call.ExecuteAsync(CheckpointOperations.Save)).Error is { } error)
            {
                call.Response.WriteProblem(error);
                return;
            }

            request.PartIndex++;
        }

        request.Offset = offset;
        await call.RunAsync(CheckpointOperations.Save);
    }

    private static Task<bool> GetCheckpointAsync(RestCall call)
    {
        var response = call.Response;
        return call.SendPartsAsync(call.Stream(CheckpointOperations.Get), SetHeaders, part =>
            response.BodyWriter.Write(part.Data.Span)
        );

        void SetHeaders(CheckpointPart first)
        {
            response.ContentType = BinaryContentType;
            response.ContentLength = first.TotalBytes;
            response.Headers[OffsetHeader] = $"{first.Offset}";
            response.Headers[TopicIdHeader] = $"{first.TopicId}";
        }
    }
}
