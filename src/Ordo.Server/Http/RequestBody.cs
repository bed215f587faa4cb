using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;

namespace Ordo.Server.Http;

/// <summary>Bodies of requests within their limits: none, JSON, or any bytes.</summary>
internal static class RequestBody
{
    /// <summary>Of a route that holds its bodies to another limit than all others.</summary>
    /// <remarks>Kestrel has none there: it would cut off who sends more, before that one has read why.</remarks>
    public static readonly DisableRequestSizeLimitAttribute NoKestrelSizeLimitMetadata = new();

    private const string NoBodyAllowedMessage = "This request takes no body. Send it without one.";

    /// <summary>
    /// Refuses what a request that takes no body has in it, save for the empty object that many libraries send instead.
    /// </summary>
    public static ValueTask<HttpProblem?> ValidateEmptyAsync(HttpRequest request, int maxBytes) =>
        IsKnownEmpty(request) ? default : ReadAndValidateEmptyAsync(request, maxBytes);

    /// <summary>The JSON of a request, empty when there is none, or why it is refused.</summary>
    public static async ValueTask<(ReadOnlySequence<byte> Json, HttpProblem? Rejection)> ReadJsonAsync(
        HttpRequest request,
        int maxBytes
    )
    {
        if (IsKnownEmpty(request))
        {
            return default;
        }

        var (body, problem) = await ReadAsync(request, maxBytes);
        if (problem is not null)
        {
            return (default, problem);
        }

        return body.IsEmpty || IsJson(request, body)
            ? (body, null)
            : (default, CreateMediaTypeProblem("This request takes JSON: give it Content-Type application/json."));
    }

    /// <summary>The bytes of a request, whatever their type, or why it is refused.</summary>
    public static async ValueTask<(ReadOnlySequence<byte> Bytes, HttpProblem? Rejection)> ReadBytesAsync(
        HttpRequest request,
        int maxBytes
    )
    {
        if (IsKnownEmpty(request))
        {
            return default;
        }

        return await ReadAsync(request, maxBytes);
    }

    /// <summary>
    /// Hands on the bytes of a long request piece by piece, until their taker says false; or tells why it is refused.
    /// </summary>
    public static async ValueTask<HttpProblem?> ReadChunksAsync(
        HttpRequest request,
        int maxBytes,
        Func<ReadOnlySequence<byte>, Task<bool>> handleChunk
    )
    {
        var remaining = maxBytes - (request.ContentLength > maxBytes ? request.ContentLength.Value : 0);
        while (
            remaining >= 0 && await ReadAvailableAsync(request) is { } read && (remaining -= read.Buffer.Length) >= 0
        )
        {
            var shouldContinue = await handleChunk(read.Buffer) && !read.IsCompleted;
            request.BodyReader.AdvanceTo(read.Buffer.End);
            if (!shouldContinue)
            {
                return null;
            }
        }

        return CreateTooLargeProblem(maxBytes);
    }

    private static bool IsKnownEmpty(HttpRequest request) =>
        request.ContentLength == 0
        || request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false };

    /// <summary>JSON by its type, or an object that <c>curl -d</c> has called a form.</summary>
    private static bool IsJson(HttpRequest request, in ReadOnlySequence<byte> body) =>
        request.HasJsonContentType()
        || (
            body.FirstSpan is [(byte)'{', ..]
            && request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase)
                == true
        );

    private static bool IsEmptyObject(in ReadOnlySequence<byte> json)
    {
        var unused = 0;
        return JsonObjectReader.TryRead(json, [], static (int _, in Utf8JsonReader _, ref int _) => false, ref unused);
    }

    private static async ValueTask<HttpProblem?> ReadAndValidateEmptyAsync(HttpRequest request, int maxBytes)
    {
        var (body, problem) = await ReadAsync(request, maxBytes);
        if (problem is not null)
        {
            return problem;
        }

        if (body.IsEmpty || (IsJson(request, body) && IsEmptyObject(body)))
        {
            return null;
        }

        return request.HasJsonContentType()
            ? HttpProblem.Invalid(NoBodyAllowedMessage)
            : CreateMediaTypeProblem(NoBodyAllowedMessage);
    }

    /// <summary>Reads the body until it is longer than the limit, and not at all when it says so before.</summary>
    /// <remarks>
    /// One that breaks the rules of HTTP or stops in the middle is left to Kestrel, whose connection cannot go on.
    /// </remarks>
    private static async ValueTask<(ReadOnlySequence<byte> Body, HttpProblem? Problem)> ReadAsync(
        HttpRequest request,
        int maxBytes
    )
    {
        if (request.ContentLength > maxBytes)
        {
            return (default, CreateTooLargeProblem(maxBytes));
        }

        var isReserved = false;
        while (await ReadAvailableAsync(request) is { } read)
        {
            request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            if (read.Buffer.Length > maxBytes)
            {
                break;
            }

            if (
                !isReserved
                && (request.ContentLength ?? read.Buffer.Length) > RequestMemoryLimiter.MaxBytesWithoutReservation
            )
            {
                if (
                    RequestMemoryLimiter.ReserveUntilRequestEnds(
                        request.HttpContext,
                        request.ContentLength ?? maxBytes
                    ) is
                    { } busy
                )
                {
                    return (default, busy);
                }

                isReserved = true;
            }

            if (read.IsCompleted)
            {
                return (read.Buffer, null);
            }
        }

        return (default, CreateTooLargeProblem(maxBytes));
    }

    /// <summary>What has come of the body; null when Kestrel finds it longer than its own limit.</summary>
    private static async ValueTask<ReadResult?> ReadAvailableAsync(HttpRequest request)
    {
        try
        {
            return await request.BodyReader.ReadAsync();
        }
        catch (BadHttpRequestException failure) when (failure.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return null;
        }
        catch (Exception exception)
            when (exception is OperationCanceledException or (IOException and not BadHttpRequestException))
        {
            request.HttpContext.Abort(); // To Kestrel the end of a client is a failure of this program, unless it is told so.
            throw;
        }
    }

    private static HttpProblem CreateTooLargeProblem(int maxBytes) =>
        new(StatusCodes.Status413PayloadTooLarge, "body-too-large", $"A body must be at most {maxBytes} bytes.");

    private static HttpProblem CreateMediaTypeProblem(string detail) =>
        new(StatusCodes.Status415UnsupportedMediaType, "unsupported-media-type", detail);
}
