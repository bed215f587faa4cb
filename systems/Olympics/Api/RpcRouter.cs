using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Ordo.Client;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Olympics.Api;

/// <summary>Handles a call. The router adds <c>"response": "success"</c> to the returned object.</summary>
/// <param name="arguments">The path segments after the method name.</param>
internal delegate ValueTask<JsonObject> RpcHandler(string[] arguments);

/// <summary>
/// Routes calls of the form <c>GET /method/argument/…</c>. Every response is JSON with status 200, even if the call
/// fails.
/// </summary>
/// <param name="methods">The handlers, by method name and argument count.</param>
internal sealed class RpcRouter(IReadOnlyDictionary<(string Name, int ArgumentCount), RpcHandler> methods)
{
    /// <summary>
    /// Use this value as the argument count to register a method that accepts any number of arguments.
    /// </summary>
    public const int AnyArgumentCount = -1;

    private const string NoQuorumMessage =
        "No quorum of the cluster responded. "
        + "Two of these three servers must be running: the database, front end 0 and front end 1.";

    /// <summary>
    /// Leaves HTML characters unescaped. This is safe because the <c>nosniff</c> header prevents browsers from treating
    /// a response as HTML.
    /// </summary>
    private static readonly JsonSerializerOptions RelaxedJsonOptions = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Refuses a call that only a server of another implementation would send.</summary>
    public static ValueTask<JsonObject> RefuseForeignServerAsync(string[] _) =>
        throw new RequestFailedException(
            "The caller is not a server of this system, and servers of other implementations cannot join it. "
                + "Start every server with 'ordo systems olympics'."
        );

    public async Task HandleAsync(HttpContext context)
    {
        MessageCounter.Increment();
        context.Response.Headers.XContentTypeOptions = "nosniff";
        // Allow cross-origin reads. When a front end fails, the web pages that it served switch to another front end,
        // which is a different origin.
        context.Response.Headers.AccessControlAllowOrigin = "*";
        context.Response.ContentType = "application/json; charset=utf-8";
        var response = JsonSerializer.SerializeToUtf8Bytes(
            await DispatchAsync(context.Request.Path.Value!),
            RelaxedJsonOptions
        );
        context.Response.ContentLength = response.Length; // This is cheaper than chunked encoding.
        MessageCounter.Increment();
        await context.Response.BodyWriter.WriteAsync(response, context.RequestAborted);
    }

    private async Task<JsonObject> DispatchAsync(string path)
    {
        // Decode %2F, which Kestrel leaves encoded. Also remove the URL scheme that some clients put before an address.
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
                OrdoOutcomeUnknownException => $"{NoQuorumMessage} The outcome is unknown. "
                    + "Read the value before you retry, to see whether the update was applied.",
                _ => failure.Message,
            };
            return new JsonObject { ["response"] = "failure", ["message"] = reason };
        }
    }
}
