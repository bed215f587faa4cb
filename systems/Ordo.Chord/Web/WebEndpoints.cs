using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Web;

/// <summary>The picture of the ring for a browser, read only: the page, and its data as JSON.</summary>
internal static class WebEndpoints
{
    /// <summary>
    /// The longest key to look up, in UTF-8: far more than anyone types, and small enough for a request line.
    /// </summary>
    public const int MaxKeyBytes = 64 * 1024;

    /// <summary>
    /// A key of <see cref="MaxKeyBytes"/> with each byte written as <c>%XX</c>, and the path before it.
    /// </summary>
    private const int MaxRequestLineBytes = (3 * MaxKeyBytes) + 256;

    private const int NodeIdHexDigits = 40;

    /// <summary>What stands before the names of the page's files in this program (<c>Web/Pages</c>).</summary>
    private const string EmbeddedResourcePrefix = "Web/";

    /// <summary>
    /// Lets the longest key through: Kestrel refuses request lines above 8 KiB before any route sees them.
    /// </summary>
    public static void RaiseRequestLineLimit(KestrelServerLimits limits) =>
        limits.MaxRequestLineSize = Math.Max(limits.MaxRequestLineSize, MaxRequestLineBytes);

    /// <summary>Adds <c>/</c>, the page's files and <c>/api/…</c>.</summary>
    /// <param name="inspector">What the node knows.</param>
    /// <param name="timeProvider">The clock that spaces the looks at the ring.</param>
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
                "There is /api/ring, /api/node/{id} and /api/lookup?key=…"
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
                $"A node's id has {NodeIdHexDigits} hexadecimal digits; /api/ring lists them."
            );
            return;
        }

        var node = await inspector.GetNodeAsync(id.ToLowerInvariant(), context.RequestAborted);
        await (
            node is null
                ? WriteProblemAsync(
                    context,
                    StatusCodes.Status404NotFound,
                    "The ring has no node of that id now; /api/ring lists those it has."
                )
                : WriteJsonAsync(context, node)
        );
    }

    private static async Task HandleLookupAsync(HttpContext context, IRingInspector inspector)
    {
        var keys = context.Request.Query["key"];
        var error =
            keys.Count != 1 ? "Say one key: /api/lookup?key=Kazan. The empty key is key=."
            : Encoding.UTF8.GetByteCount($"{keys}") > MaxKeyBytes
                ? $"A key looked up here has at most {MaxKeyBytes} bytes in UTF-8."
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
        context.Response.Headers.CacheControl = "no-store"; // The next answer may differ.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return Results.Text(JsonText.Serialize(value), "application/json").ExecuteAsync(context);
    }

    /// <summary>One look at the ring serves all who ask within half a second: it asks every node.</summary>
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
