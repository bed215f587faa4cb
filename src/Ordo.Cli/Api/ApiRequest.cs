using System.Text;

namespace Ordo.Cli.Api;

/// <summary>One request to the REST face.</summary>
internal sealed record ApiRequest(string Method, string Path)
{
    /// <summary>The idempotency key.</summary>
    public string? IdempotencyKey { get; init; }

    public ApiBody Body { get; init; }

    /// <summary>Whether sending it twice does what sending it once does.</summary>
    public bool IsIdempotent => IdempotencyKey is not null || Method is "GET" or "PUT" or "PATCH";

    /// <summary>
    /// A key for a request without one: with it the user can ask again when the outcome was not seen.
    /// </summary>
    public static string NewIdempotencyKey() => $"cli-{Guid.NewGuid():N}";
}

/// <summary>The body of a request, as a rule the text of a JSON object.</summary>
/// <param name="ContentType">Its type; empty when nobody is to be told.</param>
internal readonly record struct ApiBody(ReadOnlyMemory<byte> Bytes, string ContentType)
{
    public static implicit operator ApiBody(string json) => new(Encoding.UTF8.GetBytes(json), "application/json");
}

/// <summary>A whole answer of the REST face.</summary>
/// <param name="Body">The body: JSON, of a problem when the status is 400 or above.</param>
internal sealed record ApiResponse(int StatusCode, ReadOnlyMemory<byte> Body)
{
    /// <summary>Refused before it was ordered: it is not done, and another member may do it.</summary>
    public bool IsUnavailable => StatusCode == 503;

    /// <summary>Submitted, and its outcome was not seen in time.</summary>
    public bool IsOutcomeUnknown => StatusCode == 504;

    public bool IsSuccess => StatusCode is >= 200 and < 300;
}
