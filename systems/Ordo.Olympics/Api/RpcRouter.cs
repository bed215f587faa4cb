using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>Answers a request; what it gives is added to the word that it succeeded.</summary>
/// <param name="arguments">What stood behind its name.</param>
internal delegate ValueTask<JsonObject> RpcHandler(string[] arguments);

/// <summary>
/// Requests as <c>GET /method/word/…</c>, answered with JSON and status 200 whatever they are.
/// </summary>
/// <param name="methods">Each by its name and the number of words that it takes.</param>
internal sealed class RpcRouter(IReadOnlyDictionary<(string Name, int ArgumentCount), RpcHandler> methods)
{
    /// <summary>For a method that takes any number of words.</summary>
    public const int AnyArgumentCount = -1;

    private const string NoQuorumMessage =
        "No quorum of the cluster responded (by default, two of the database and front ends 0 and 1).";

    /// <summary>Names stay as they are: the header below keeps browsers from reading an answer as a page.</summary>
    private static readonly JsonSerializerOptions RelaxedJsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public async Task HandleAsync(HttpContext context)
    {
        context.Response.Headers.XContentTypeOptions = "nosniff";
        context.Response.Headers.AccessControlAllowOrigin = "*"; // A page goes on here when its own server is gone.
        context.Response.ContentType = "application/json; charset=utf-8";
        var response = JsonSerializer.SerializeToUtf8Bytes(
            await DispatchAsync(context.Request.Path.Value!),
            RelaxedJsonOptions
        );
        context.Response.ContentLength = response.Length; // This is cheaper than chunked encoding.
        await context.Response.BodyWriter.WriteAsync(response, context.RequestAborted);
    }

    private async Task<JsonObject> DispatchAsync(string path)
    {
        // A slash stays encoded in a path; and clients name servers with and without the scheme.
        var segments = path.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase)
            .Replace("http://", "", StringComparison.Ordinal)
            .Trim('/')
            .Split('/');
        try
        {
            var method = methods.GetValueOrDefault((segments[0], segments.Length - 1))
                ?? methods.GetValueOrDefault((segments[0], AnyArgumentCount))
                ?? throw new RequestFailedException($"Invalid Request '{path}'");
            var response = await method(segments[1..]);
            response.Insert(0, "response", "success");
            return response;
        }
        catch (Exception failure) when (failure is RequestFailedException or OrdoException)
        {
            var reason = failure switch
            {
                OrdoRejectedException => failure.Message,
                OrdoUnavailableException => $"{NoQuorumMessage} Nothing was changed. Try again later.",
                OrdoOutcomeUnknownException =>
                    $"{NoQuorumMessage} The outcome is unknown. Read the value before you retry.",
                _ => failure.Message,
            };
            return new JsonObject { ["response"] = "failure", ["message"] = reason };
        }
    }
}
