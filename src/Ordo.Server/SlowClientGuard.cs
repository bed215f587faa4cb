using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Ordo.Server;

/// <summary>Cuts off clients that do not read their answers.</summary>
/// <remarks>Over HTTP/1 that is Kestrel's rate. Over HTTP/2 Kestrel would count the time for which a stream's window is
/// closed, and cut the whole connection with every other call on it, though a reader of a stream may pause. There each
/// piece of a long answer has its time instead, and the call ends alone; a connection that is dead is found by its
/// pings.</remarks>
internal static class SlowClientGuard
{
    /// <summary>
    /// How long a piece of a long answer may take, whatever the protocol: 20 KB come through the slowest line in less.
    /// </summary>
    public static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(30);

    private const int MaxBytesWithoutFlushTimeout = 4096; // Such an answer costs no more than the request that is kept with it, and has no time.
    private static readonly MinDataRate MinResponseRate = new(
        bytesPerSecond: 240,
        gracePeriod: TimeSpan.FromSeconds(5)
    ); // Kestrel's default.

    /// <summary>Lifts Kestrel's rate for HTTP/2, which can be done for a whole server only.</summary>
    public static void DisableGlobalMinDataRate(KestrelServerLimits limits) => limits.MinResponseDataRate = null;

    /// <summary>
    /// Gives requests of HTTP/1 their rate again, and the others their time; it stands before everything that answers.
    /// </summary>
    public static void Use(IApplicationBuilder app, TimeProvider time) =>
        app.Use(next =>
            context =>
            {
                if (HttpProtocol.IsHttp2(context.Request.Protocol))
                {
                    return InvokeWithFlushTimeoutAsync(context, next, time);
                }

                if (context.Features.Get<IHttpMinResponseDataRateFeature>() is { } rate)
                {
                    rate.MinDataRate = MinResponseRate;
                }

                return next(context);
            }
        );

    /// <summary>
    /// Sends what is written of a long answer, and waits while its reader has not taken enough of it.
    /// </summary>
    /// <returns>
    /// False when the reader is gone or took longer than <see cref="FlushTimeout"/>: then the answer is cut off.
    /// </returns>
    public static async ValueTask<bool> FlushOrAbortOnTimeoutAsync(HttpContext context, TimeProvider time)
    {
        using var timeoutSource = new CancellationTokenSource(FlushTimeout, time);
        try
        {
            return await context.Response.BodyWriter.FlushAsync(timeoutSource.Token)
                is { IsCompleted: false, IsCanceled: false };
        }
        catch (OperationCanceledException)
        {
            context.Abort();
            return false;
        }
    }

    private static async Task InvokeWithFlushTimeoutAsync(HttpContext context, RequestDelegate next, TimeProvider time)
    {
        await next(context);
        if (context.Response.BodyWriter.UnflushedBytes > MaxBytesWithoutFlushTimeout)
        {
            await FlushOrAbortOnTimeoutAsync(context, time);
        }
    }
}
