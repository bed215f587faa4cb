using System.Buffers;
using System.IO.Pipelines;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Client;
using Ordo.Server.Admission;
using Ordo.Server.Operations;

namespace Ordo.Server.Http;

/// <summary>The size limit for JSON bodies. A limit in a route's metadata overrides the member's limit.</summary>
internal sealed record JsonBodyLimit(int MaxBytes);

/// <summary>Reads request bodies within their size limit and the member's memory limit.</summary>
/// <remarks>The methods throw a <see cref="BindingException"/> if they reject a body.</remarks>
internal static class RequestBody
{
    /// <summary>A JSON body becomes a document, records with UTF-16 strings, a request and a command.</summary>
    private const int CopiesPerJsonBody = 10;

    private const string NoBodyAllowedMessage = "This request takes no body. Send it without one.";

    /// <summary>
    /// Declares that a route accepts a body of any content type. The route's handler must enforce a size limit.
    /// </summary>
    /// <remarks>
    /// Kestrel's size limit is disabled, because exceeding it closes the connection before the client can read the
    /// error.
    /// </remarks>
    public static RouteHandlerBuilder AcceptsRawBody(this RouteHandlerBuilder route) =>
        route.WithMetadata(
            new AcceptsMetadata([], typeof(Stream), isOptional: true),
            new DisableRequestSizeLimitAttribute()
        );

    /// <summary>Gives a route its own size limit for a JSON body.</summary>
    public static RouteHandlerBuilder WithJsonBodyLimit(this RouteHandlerBuilder route, int maxBytes) =>
        route.WithMetadata(new JsonBodyLimit(maxBytes), new DisableRequestSizeLimitAttribute());

    /// <summary>
    /// Rejects a request that has a body. The body <c>{}</c> is allowed, because many HTTP libraries send it by
    /// default.
    /// </summary>
    public static async ValueTask RequireEmptyAsync(HttpRequest request)
    {
        var body = new ReadOnlySequence<byte>(await ReadAsync(request, maxBytes: null));
        if (body.IsEmpty || (IsJson(request, body) && IsEmptyObject(body)))
        {
            return;
        }

        throw request.HasJsonContentType()
            ? BindingException.Invalid(NoBodyAllowedMessage)
            : UnsupportedMediaType(NoBodyAllowedMessage);
    }

    /// <summary>Reads a JSON body without parsing it. The result is empty if there is no body.</summary>
    public static async ValueTask<ReadOnlySequence<byte>> ReadJsonAsync(HttpRequest request)
    {
        var body = new ReadOnlySequence<byte>(await ReadAsync(request, maxBytes: null));
        return body.IsEmpty || IsJson(request, body)
            ? body
            : throw UnsupportedMediaType("This request takes JSON. Send it with Content-Type application/json.");
    }

    /// <summary>Reads a whole body.</summary>
    /// <param name="maxBytes">The size limit, or null for the <see cref="JsonBodyLimit"/>.</param>
    public static async ValueTask<byte[]> ReadAsync(HttpRequest request, int? maxBytes)
    {
        if (
            request.ContentLength == 0
            || request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false }
        )
        {
            return [];
        }

        var limit = maxBytes
            ?? request.HttpContext.GetEndpoint()?.Metadata.GetMetadata<JsonBodyLimit>()?.MaxBytes
            ?? request.HttpContext.RequestServices.GetRequiredService<JsonBodyLimit>().MaxBytes;
        RequireWithinLimit(request.ContentLength, limit);
        var copies = maxBytes is null ? CopiesPerJsonBody : CallMemory.CopiesPerMessage;
        while (true)
        {
            var read = await ReadAvailableAsync(request, limit);
            var length = read.Buffer.Length;
            var body = read.IsCompleted && length <= limit ? read.Buffer.ToArray() : null;

            // A complete body must be consumed. Otherwise Kestrel's read stays open if the client disconnects, and
            // Kestrel logs a stack trace when it looks for the next request.
            request.BodyReader.AdvanceTo(read.IsCompleted ? read.Buffer.End : read.Buffer.Start, read.Buffer.End);
            RequireWithinLimit(length, limit);
            Reserve(request, copies * (request.ContentLength ?? length));
            if (body?.Length > CallMemory.MaxSmallRequestBytes)
            {
                await Task.Yield();
            }

            if (body is not null)
            {
                return body;
            }
        }
    }

    /// <summary>
    /// Reads a long body in parts of equal size, except for the last. An empty body is one empty part.
    /// </summary>
    /// <remarks>All parts share one buffer, so a part is valid only until the next one is requested.</remarks>
    public static async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadPartsAsync(
        HttpRequest request,
        int maxBytes,
        int partBytes
    )
    {
        RequireWithinLimit(request.ContentLength, maxBytes);
        Reserve(request, CallMemory.CopiesPerMessage * partBytes);
        var part = new byte[partBytes];
        var (partLength, totalLength, isComplete) = (0, 0L, false);
        while (!isComplete)
        {
            var read = await ReadAvailableAsync(request, maxBytes);
            var count = (int)Math.Min(read.Buffer.Length, partBytes - partLength);
            isComplete = read.IsCompleted && count == read.Buffer.Length;
            read.Buffer.Slice(0, count).CopyTo(part.AsSpan(partLength));
            request.BodyReader.AdvanceTo(read.Buffer.GetPosition(count));
            partLength += count;
            totalLength += count;
            RequireWithinLimit(totalLength, maxBytes);

            var isLastPart = isComplete && (partLength > 0 || totalLength == 0);
            if (partLength == partBytes || isLastPart)
            {
                yield return part.AsMemory(0, partLength);
                partLength = 0;
            }
        }
    }

    /// <summary>
    /// Returns whether a body should be parsed as JSON. A body with the form content type also qualifies if it starts
    /// with '{', because <c>curl -d</c> sends that type by default.
    /// </summary>
    private static bool IsJson(HttpRequest request, in ReadOnlySequence<byte> body) =>
        request.HasJsonContentType()
        || (
            body.FirstSpan is [(byte)'{', ..]
            && request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase)
                == true
        );

    private static bool IsEmptyObject(in ReadOnlySequence<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return document.RootElement.ValueKind == JsonValueKind.Object
                && document.RootElement.GetPropertyCount() == 0;
        }
        catch (JsonException)
        {
            return false;
        }
    }

    /// <remarks>A body that violates HTTP or ends early is left to Kestrel, which closes the connection.</remarks>
    private static async ValueTask<ReadResult> ReadAvailableAsync(HttpRequest request, int maxBytes)
    {
        try
        {
            return await request.BodyReader.ReadAsync();
        }
        catch (BadHttpRequestException failure) when (failure.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw TooLarge(maxBytes);
        }
        catch (Exception exception)
            when (exception is OperationCanceledException or (IOException and not BadHttpRequestException))
        {
            // Abort the request, so that Kestrel does not log the client's disconnect as an application error.
            request.HttpContext.Abort();
            throw;
        }
    }

    /// <summary>Sets how much memory the request holds until it ends.</summary>
    public static void Reserve(HttpRequest request, long bytes)
    {
        if (request.HttpContext.Features.Get<CallMemory>()?.TryHoldRequest(bytes) == false)
        {
            throw new BindingException(AdmissionControl.BusyError);
        }
    }

    private static void RequireWithinLimit(long? bytes, int maxBytes)
    {
        if (bytes > maxBytes)
        {
            throw TooLarge(maxBytes);
        }
    }

    private static BindingException TooLarge(int maxBytes) =>
        new(new OperationError(OrdoErrorCode.BodyTooLarge, $"The request body must be at most {maxBytes} bytes."));

    private static BindingException UnsupportedMediaType(string message) =>
        new(new OperationError(OrdoErrorCode.UnsupportedMediaType, message));
}
