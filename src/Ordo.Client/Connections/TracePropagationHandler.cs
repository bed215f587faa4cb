using System.Diagnostics;

namespace Ordo.Client.Connections;

/// <summary>Passes the application's trace to the member, and keeps all other calls out of the traces.</summary>
/// <remarks>
/// Probes, polls, keep-alives and the stream of writes run outside any trace. Each would otherwise become the root of
/// a new one. An unsampled parent does not prevent that, because some samplers ignore the parent. For example, Aspire
/// configures <c>always_on</c>.
/// </remarks>
internal sealed class TracePropagationHandler(HttpMessageHandler innerHandler) : DelegatingHandler(innerHandler)
{
    private const string GrpcSpanName = "Grpc.Net.Client.GrpcOut";

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        // gRPC starts a span around each call, unless there is neither a trace nor a listener.
        if (Activity.Current is { OperationName: GrpcSpanName } grpcSpan)
        {
            Propagate(grpcSpan, request);
        }

        return base.SendAsync(request, cancellationToken);
    }

    private static void Propagate(Activity grpcSpan, HttpRequestMessage request)
    {
        // A watch can outlive the span in which it began. Its later calls do not belong to that trace.
        var caller = grpcSpan.Parent is { IsStopped: false } parent ? parent : null;
        if (caller is not { Recorded: true })
        {
            // OpenTelemetry's own filters discard a span in the same way.
            grpcSpan.IsAllDataRequested = false;
            grpcSpan.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
        }

        // An instrumentation of gRPC may have written these headers already.
        var propagator = DistributedContextPropagator.Current;
        foreach (var name in propagator.Fields)
        {
            request.Headers.Remove(name);
        }

        // A span that is not exported must not become the parent of the member's span.
        var isExported = grpcSpan.Recorded && grpcSpan.Source.HasListeners();
        propagator.Inject(isExported ? grpcSpan : caller, request, static (carrier, name, value) =>
            ((HttpRequestMessage)carrier!).Headers.TryAddWithoutValidation(name, value)
        );
    }
}
