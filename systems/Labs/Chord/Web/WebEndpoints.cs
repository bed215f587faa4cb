using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Web;

/// <summary>Serves the ring's read-only web page and its JSON API.</summary>
internal static class WebEndpoints
{
    /// <summary>The maximum size of a key in a lookup request, in UTF-8 bytes.</summary>
    public const int MaxKeyBytes = 64 * 1024;

    /// <summary>
    /// The maximum length of an HTTP request line. It allows for the path and a key of <see cref="MaxKeyBytes"/> with
    /// every byte percent-encoded.
    /// </summary>
    private const int MaxRequestLineBytes = (3 * MaxKeyBytes) + 256;

    private const int NodeIdHexDigits = 40;

    /// <summary>The files in <c>Web/Pages</c> are embedded as resources whose names have this prefix.</summary>
    private const string EmbeddedResourcePrefix = "Chord/";

    /// <summary>Raises Kestrel's request line limit of 8 KiB, so that the longest key fits.</summary>
    public static void RaiseRequestLineLimit(KestrelServerLimits limits) =>
        limits.MaxRequestLineSize = Math.Max(limits.MaxRequestLineSize, MaxRequestLineBytes);

    /// <summary>
    /// Maps the routes for the web page at <c>/</c>, its static files, and the JSON API under <c>/api/</c>.
    /// </summary>
    /// <param name="inspector">The source of the ring's data.</param>
    /// <param name="timeProvider">The clock that expires the cached ring data.</param>
    public static void MapRingPageAndApi(
        this IEndpointRouteBuilder routes,
        IRingInspector inspector,
        TimeProvider timeProvider
    )
    {
        foreach (
            var (path, handler) in EmbeddedWebFiles.CreateHandlers(
                typeof(WebEndpoints).Assembly,
                EmbeddedResourcePrefix
            )
        )
        {
            routes.MapGet(path == "/ring.html" ? "/" : path, handler);
        }

        var ringCache = new RingInfoCache(
            inspector,
            timeProvider,
            routes.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        );
        routes.MapGet("/api/ring", async context =>
            await WriteJsonAsync(context, await ringCache.GetAsync().WaitAsync(context.RequestAborted))
        );
        routes.MapGet("/api/node/{id}", context => HandleGetNodeAsync(context, inspector));
        routes.MapGet("/api/lookup", context => HandleLookupAsync(context, inspector));
        routes.MapGet("/api/{**rest}", context =>
            WriteProblemAsync(
                context,
                StatusCodes.Status404NotFound,
                "Unknown endpoint. Use /api/ring, /api/node/{id} or /api/lookup?key=…"
            )
        );
    }

    private static async Task HandleGetNodeAsync(HttpContext context, IRingInspector inspector)
    {
        var id = (string)context.GetRouteValue("id")!;
        if (id.Length != NodeIdHexDigits || !id.All(char.IsAsciiHexDigit))
        {
            await WriteProblemAsync(
                context,
                StatusCodes.Status400BadRequest,
                $"A node ID must have {NodeIdHexDigits} hexadecimal digits. See /api/ring for the IDs."
            );
            return;
        }

        var node = await inspector.GetNodeAsync(id.ToLowerInvariant(), context.RequestAborted);
        await (
            node is null
                ? WriteProblemAsync(
                    context,
                    StatusCodes.Status404NotFound,
                    "No node in the ring has that ID. See /api/ring for the current nodes."
                )
                : WriteJsonAsync(context, node)
        );
    }

    private static async Task HandleLookupAsync(HttpContext context, IRingInspector inspector)
    {
        var keys = context.Request.Query["key"];
        var error =
            keys.Count != 1 ? "Specify exactly one key, as in /api/lookup?key=Kazan. The key may be empty."
            : Encoding.UTF8.GetByteCount($"{keys}") > MaxKeyBytes
                ? $"The key must have at most {MaxKeyBytes} bytes in UTF-8."
            : null;
        await (
            error is null
                ? WriteJsonAsync(context, await inspector.LookupAsync($"{keys}", context.RequestAborted))
                : WriteProblemAsync(context, StatusCodes.Status400BadRequest, error)
        );
    }

    private static Task WriteProblemAsync(HttpContext context, int status, string detail) =>
        Results.Problem(detail, statusCode: status).ExecuteAsync(context);

    private static Task WriteJsonAsync<T>(HttpContext context, T value)
    {
        // The ring can change at any time, so browsers must not cache the response.
        context.Response.Headers.CacheControl = "no-store";
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return Results.Text(JsonText.Serialize(value), "application/json").ExecuteAsync(context);
    }

    /// <summary>
    /// Caches the ring's description for half a second, because building it requires a query to every node.
    /// </summary>
    private sealed class RingInfoCache(IRingInspector inspector, TimeProvider timeProvider, CancellationToken stopping)
    {
        private static readonly TimeSpan CacheDuration = TimeSpan.FromMilliseconds(500);

        private readonly Lock _lock = new();
        private Task<RingInfo>? _cachedRingTask;
        private long _cachedAt;

        public Task<RingInfo> GetAsync()
        {
            lock (_lock)
            {
                if (
                    _cachedRingTask is null
                    || (_cachedRingTask.IsCompleted && timeProvider.GetElapsedTime(_cachedAt) >= CacheDuration)
                )
                {
                    (_cachedRingTask, _cachedAt) = (inspector.GetRingAsync(stopping), timeProvider.GetTimestamp());
                }

                return _cachedRingTask;
            }
        }
    }
}
