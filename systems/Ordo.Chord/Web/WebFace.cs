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
internal static class WebFace
{
    /// <summary>
    /// The longest key to look up, in UTF-8: far more than anyone types, and small enough for a request line.
    /// </summary>
    public const int MaxKeyBytes = 64 * 1024;

    /// <summary>
    /// A key of <see cref="MaxKeyBytes"/> with each byte written as <c>%XX</c>, and the path before it.
    /// </summary>
    private const int MaxRequestLineBytes = (3 * MaxKeyBytes) + 256;

    private const int IdDigits = 40;

    /// <summary>What stands before the names of the page's files in this program (<c>Web/Pages</c>).</summary>
    private const string FilePrefix = "Web/";

    /// <summary>
    /// Lets the longest key through: Kestrel refuses request lines above 8 KiB before any route sees them.
    /// </summary>
    public static void Allow(KestrelServerLimits limits) =>
        limits.MaxRequestLineSize = Math.Max(limits.MaxRequestLineSize, MaxRequestLineBytes);

    /// <summary>Adds <c>/</c>, the page's files and <c>/api/…</c>.</summary>
    /// <param name="view">What the node knows.</param>
    /// <param name="time">The clock that spaces the looks at the ring.</param>
    public static void MapRingPages(this IEndpointRouteBuilder routes, IRingView view, TimeProvider time)
    {
        foreach (var (path, send) in PageFiles.Read(typeof(WebFace).Assembly, FilePrefix))
        {
            routes.MapGet(path == "/ring.html" ? "/" : path, send);
        }

        var ring = new SharedRing(
            view,
            time,
            routes.ServiceProvider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
        );
        routes.MapGet("/api/ring", async context =>
            await SendAsync(context, await ring.LookAsync().WaitAsync(context.RequestAborted))
        );
        routes.MapGet("/api/node/{id}", context => NodeAsync(context, view));
        routes.MapGet("/api/lookup", context => LookupAsync(context, view));
        routes.MapGet("/api/{**rest}", context =>
            RefuseAsync(
                context,
                StatusCodes.Status404NotFound,
                "There is /api/ring, /api/node/{id} and /api/lookup?key=…"
            )
        );
    }

    private static async Task NodeAsync(HttpContext context, IRingView view)
    {
        var id = (string)context.GetRouteValue("id")!;
        if (id.Length != IdDigits || !id.All(char.IsAsciiHexDigit))
        {
            await RefuseAsync(
                context,
                StatusCodes.Status400BadRequest,
                $"A node's id has {IdDigits} hexadecimal digits; /api/ring lists them."
            );
            return;
        }

        var node = await view.NodeAsync(id.ToLowerInvariant(), context.RequestAborted);
        await (
            node is null
                ? RefuseAsync(
                    context,
                    StatusCodes.Status404NotFound,
                    "The ring has no node of that id now; /api/ring lists those it has."
                )
                : SendAsync(context, node)
        );
    }

    private static async Task LookupAsync(HttpContext context, IRingView view)
    {
        var keys = context.Request.Query["key"];
        var problem =
            keys.Count != 1 ? "Say one key: /api/lookup?key=Kazan. The empty key is key=."
            : Encoding.UTF8.GetByteCount($"{keys}") > MaxKeyBytes
                ? $"A key looked up here has at most {MaxKeyBytes} bytes in UTF-8."
            : null;
        await (
            problem is null
                ? SendAsync(context, await view.LookupAsync($"{keys}", context.RequestAborted))
                : RefuseAsync(context, StatusCodes.Status400BadRequest, problem)
        );
    }

    private static Task RefuseAsync(HttpContext context, int status, string detail) =>
        Results.Problem(detail, statusCode: status).ExecuteAsync(context);

    private static Task SendAsync<T>(HttpContext context, T picture)
    {
        context.Response.Headers.CacheControl = "no-store"; // The next answer may differ.
        context.Response.Headers.XContentTypeOptions = "nosniff";
        return Results.Text(JsonText.Of(picture), "application/json").ExecuteAsync(context);
    }

    /// <summary>One look at the ring serves all who ask within half a second: it asks every node.</summary>
    private sealed class SharedRing(IRingView view, TimeProvider time, CancellationToken stopping)
    {
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

        private readonly Lock _lock = new();
        private Task<RingPicture>? _newest;
        private long _at;

        public Task<RingPicture> LookAsync()
        {
            lock (_lock)
            {
                if (_newest is null || (_newest.IsCompleted && time.GetElapsedTime(_at) >= Interval))
                {
                    (_newest, _at) = (view.RingAsync(stopping), time.GetTimestamp());
                }

                return _newest;
            }
        }
    }
}
