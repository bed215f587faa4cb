using System.IO.Pipelines;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Ordo.Server.FlowControl;

/// <summary>Reports to a <see cref="LimitedConnection"/> what only the HTTP layer knows.</summary>
internal static class HttpMetering
{
    /// <summary>The memory of a header field, apart from its characters.</summary>
    private const int FieldOverheadBytes = 64;

    /// <summary>Meters the HTTP traffic of a port. It must follow TLS. A cleartext port must serve HTTP/2.</summary>
    public static void UseMetering(IConnectionBuilder port) =>
        port.Use(next =>
            connection =>
            {
                connection.Transport = CreateMeteredTransport(connection);
                return next(connection);
            }
        );

    /// <summary>Reports the size of each HTTP/2 request's headers. It must be the first middleware.</summary>
    public static void UseHeaderMetering(IApplicationBuilder app) =>
        app.Use(next =>
            context =>
            {
                if (context.Features.Get<IHttp2StreamIdFeature>() is { } stream)
                {
                    context.Features.Get<Http2StreamMeter>()?.OnCallStarted(stream.StreamId, MeasureHeaders(context));
                }

                return next(context);
            }
        );

    private static IDuplexPipe CreateMeteredTransport(ConnectionContext connection)
    {
        var features = connection.Features;
        var limited = features.GetRequiredFeature<LimitedConnection>();
        var tls = features.Get<ITlsApplicationProtocolFeature>();
        if (tls is not null && !tls.ApplicationProtocol.Span.SequenceEqual("h2"u8))
        {
            // The encrypted input is already paced, but one TLS record can hold hundreds of pipelined requests.
            return new DuplexPipe(new PacedReader(connection.Transport.Input, limited), connection.Transport.Output);
        }

        var meter = new Http2StreamMeter(limited.AddMemory);
        features.Set(meter);
        features.GetRequiredFeature<IConnectionHeartbeatFeature>().OnHeartbeat(_ => meter.OnSecondElapsed(), meter);
        return new Http2Transport(connection.Transport, limited, meter);
    }

    public static int MeasureHeaders(HttpContext context)
    {
        // Kestrel keeps the target twice: as it was sent, and split into the path and the query.
        var request = context.Features.GetRequiredFeature<IHttpRequestFeature>();
        var bytes = sizeof(char) * (request.Method.Length + request.Scheme.Length + (2 * request.RawTarget.Length));
        foreach (var (name, values) in request.Headers)
        {
            foreach (var value in values)
            {
                bytes += FieldOverheadBytes + (sizeof(char) * (name.Length + value!.Length));
            }
        }

        return bytes;
    }
}
