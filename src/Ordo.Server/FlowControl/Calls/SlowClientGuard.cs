using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Ordo.Server.FlowControl;

/// <summary>Aborts responses that the client does not read.</summary>
/// <remarks>
/// HTTP/1 uses Kestrel's minimum data rate. That rate does not suit HTTP/2, where a client may pause one stream.
/// Kestrel would treat the pause as a slow transfer and close the whole connection, including all other calls. HTTP/2
/// therefore uses a timeout for each flush, which aborts only the affected call. Keep-alive pings detect dead
/// connections. For the same reason, an HTTP/2 request body has no minimum rate. It uses only its sender's share.
/// </remarks>
internal static class SlowClientGuard
{
    /// <summary>The time limit for sending one part of a long response, with either protocol.</summary>
    public static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The largest response that is sent without a flush timeout. Until the client has read it, it counts against the
    /// memory of the connection.
    /// </summary>
    private const int MaxBytesWithoutFlushTimeout = 4096;
    private static readonly MinDataRate MinResponseRate = new(
        bytesPerSecond: 240,
        gracePeriod: TimeSpan.FromSeconds(5)
    ); // These values are Kestrel's defaults.

    /// <summary>Disables the minimum data rate for the whole server. Kestrel cannot do so for HTTP/2 alone.</summary>
    public static void DisableGlobalMinDataRate(KestrelServerLimits limits) => limits.MinResponseDataRate = null;

    /// <summary>
    /// Adds middleware that restores the minimum data rate for HTTP/1, and applies the flush timeout to HTTP/2. It must
    /// come before all middleware that writes responses.
    /// </summary>
    public static void Use(IApplicationBuilder app, TimeProvider clock) =>
        app.Use(next =>
            context =>
            {
                if (HttpProtocol.IsHttp2(context.Request.Protocol))
                {
                    if (context.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } bodyRate)
                    {
                        bodyRate.MinDataRate = null;
                    }

                    return InvokeWithFlushTimeoutAsync(context, next, clock);
                }

                if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate)
                {
                    rate.MinDataRate = MinResponseRate;
                }

                return next(context);
            }
        );

    /// <summary>Flushes the response, and waits until the client has read enough for more to be written.</summary>
    /// <returns>
    /// False if the client disconnected, or if the response was aborted after <see cref="FlushTimeout"/>.
    /// </returns>
    public static async ValueTask<bool> FlushOrAbortOnTimeoutAsync(HttpContext context, TimeProvider clock)
    {
        using var timeoutSource = new CancellationTokenSource(FlushTimeout, clock);
        try
        {
            return await context.Response.BodyWriter.FlushAsync(timeoutSource.Token)
                is { IsCompleted: false, IsCanceled: false };
        }
        catch (OperationCanceledException) when (timeoutSource.IsCancellationRequested)
        {
            context.Drop($"The client has not read its response for {FlushTimeout.TotalSeconds} seconds.");
            return false;
        }
        catch (OperationCanceledException)
        {
            context.Abort();
            return false;
        }
    }

    private static async Task InvokeWithFlushTimeoutAsync(HttpContext context, RequestDelegate next, TimeProvider clock)
    {
        await next(context);
        if (context.Response.BodyWriter.UnflushedBytes > MaxBytesWithoutFlushTimeout)
        {
            await FlushOrAbortOnTimeoutAsync(context, clock);
        }
    }
}
