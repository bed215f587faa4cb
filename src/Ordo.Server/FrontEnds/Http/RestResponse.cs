using System.Buffers;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Json;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>Writes complete responses. They are not flushed, so Content-Length can be set after the body.</summary>
internal static class RestResponse
{
    public const string ProblemContentType = "application/problem+json";

    /// <summary>One second is usually long enough for a leader election to finish.</summary>
    private const string RetryAfterSeconds = "1";

    public static void WriteJson(this HttpResponse response, IMessage message, string contentType = ApiJson.ContentType)
    {
        var int64Form = RequestBinder.GetInt64Form(response.HttpContext.Request);
        response.ContentType = contentType;
        response.ContentLength = ApiJsonWriter.Write(response.BodyWriter, message, int64Form);
    }

    public static void WriteJson(this HttpResponse response, ReadOnlySpan<byte> json)
    {
        response.ContentType = ApiJson.ContentType;
        response.ContentLength = json.Length;
        response.BodyWriter.Write(json);
    }

    public static void WriteProblem(this HttpResponse response, OperationError error)
    {
        if (EventStream.TryWriteReconnectResponse(response, error))
        {
            return;
        }

        var problem = error.ToProblem();
        response.StatusCode = problem.Status;
        if (problem.Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            response.Headers.RetryAfter = RetryAfterSeconds;
        }

        if (problem.Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        response.WriteJson(problem, ProblemContentType);
    }
}
