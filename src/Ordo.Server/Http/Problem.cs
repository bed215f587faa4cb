using System.ComponentModel;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.WebUtilities;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

[Description("An error, as defined by RFC 9457.")]
internal sealed class Problem : ProblemDetails
{
    public const string ContentType = "application/problem+json";

    [Description("A machine-readable code that identifies the error.")]
    public required string Code { get; init; }

    [Description(
        "The offset of the topic's newest checkpoint, or 0 if there is none. Present only if `code` is "
            + "offset-out-of-range."
    )]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Checkpoint { get; init; }

    [Description(
        "The offset at which you can continue reading the topic. Present only if `code` is offset-out-of-range."
    )]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Next { get; init; }

    [Description(
        "The position to pass as `from` to continue reading the topic. Present only if `code` is offset-out-of-range."
    )]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Cursor { get; init; }
}

/// <summary>Writes errors as HTTP responses. The error table supplies the status and the error code.</summary>
internal static class ProblemResponse
{
    /// <summary>
    /// The value of the Retry-After header. One second is usually long enough for a leader election to finish.
    /// </summary>
    private const string RetryAfterSeconds = "1";

    public static void WriteProblem(this HttpResponse response, OperationError error)
    {
        if (MessageEventStream.TryWriteReconnectResponse(response, error))
        {
            return;
        }

        var status = error.Definition.HttpStatus;
        response.StatusCode = status;
        if (status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            response.Headers.RetryAfter = RetryAfterSeconds;
        }

        if (status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        if (error.IsReplayed)
        {
            response.Headers[RestHeaders.Repeated] = "true";
        }

        var resume = error.Resume is null ? null : ResumeResponse.From(error.Resume);
        var problem = new Problem
        {
            Type = "about:blank",
            Title = ReasonPhrases.GetReasonPhrase(status),
            Status = status,
            Detail = error.Message,
            Code = error.Definition.WireCode,
            Checkpoint = resume?.Checkpoint,
            Next = resume?.Next,
            Cursor = resume?.Cursor,
        };
        response.WriteJson(problem, contentType: Problem.ContentType);
    }
}

/// <summary>
/// The source-generated JSON metadata for <see cref="Problem"/>. It also includes the types of route parameters and raw
/// bodies, because the OpenAPI generator needs metadata for those types.
/// </summary>
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(Stream))]
[JsonSerializable(typeof(bool?))]
[JsonSerializable(typeof(DateOnly?))]
internal sealed partial class ProblemJsonContext : JsonSerializerContext;
