using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace Ordo.Server.Http;

/// <summary>
/// Why a request got no result: the status, a word for programs, and one sentence for people that says what to do.
/// </summary>
internal readonly record struct HttpProblem(int StatusCode, string ErrorCode, string Detail)
{
    public const string ContentType = "application/problem+json";

    private const string RetryAfterSeconds = "1"; // The time of an election, rounded up to the header's whole seconds.

    public static HttpProblem Invalid(string detail) => new(StatusCodes.Status400BadRequest, "invalid", detail);

    /// <summary>It never takes effect; a retry may succeed.</summary>
    public static HttpProblem Unavailable(string code, string detail) =>
        new(StatusCodes.Status503ServiceUnavailable, code, detail);

    /// <summary>
    /// Writes it as <c>application/problem+json</c> (RFC 9457), with <c>code</c> and more besides what is defined
    /// there.
    /// </summary>
    public void Write(HttpResponse response, Action<Utf8JsonWriter>? writeExtensions = null)
    {
        if (MessageSseStreamer.TryWriteReconnectResponse(response, this))
        {
            return;
        }

        response.StatusCode = StatusCode;
        if (StatusCode is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            response.Headers.RetryAfter = RetryAfterSeconds;
        }

        if (StatusCode == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        var problem = this;
        JsonResponse.Write(response, ContentType, writer =>
        {
            writer.WriteString("type", "about:blank");
            writer.WriteString("title", ReasonPhrases.GetReasonPhrase(problem.StatusCode));
            writer.WriteNumber("status", problem.StatusCode);
            writer.WriteString("detail", problem.Detail);
            writer.WriteString("code", problem.ErrorCode);
            writeExtensions?.Invoke(writer);
        });
    }
}

/// <summary>What a client sent, as a problem repeats it.</summary>
internal static class ClientInputText
{
    private const int MaxQuotedLength = 60; // Enough to know it again: the longest number has 20; names and keys of common length fit.

    public static string QuoteAndTruncate(string? text) =>
        text is { Length: > MaxQuotedLength } ? $"'{text[..MaxQuotedLength]}…'" : $"'{text}'";
}
