using System.Net;
using Grpc.Core;

namespace Ordo.FaultInjector.Hostile;

/// <summary>Sends gRPC and REST requests. REST uses HTTP/1.1 if the behavior needs no concurrent requests.</summary>
internal sealed class HttpConnection(HttpClient client, Behavior behavior) : HostileConnection
{
    public override async Task OpenAsync(Payload payload)
    {
        // HttpClient connects only to send a request.
        using var request = CreateRequest(
            (HttpPayload)payload with
            {
                Bytes = [],
                Method = HttpMethod.Get,
                Url = "/v1/current-user",
            }
        );
        using var response = await client.SendAsync(request);
    }

    /// <summary>Returns true, because <see cref="HttpClient"/> reconnects by itself.</summary>
    public override bool IsUsableAfter(Answer answer) => true;

    public override void Dispose() => client.Dispose();

    protected override async Task<Answer> ExchangeAsync(Payload payload, CancellationToken cancellationToken)
    {
        using var request = CreateRequest((HttpPayload)payload);
        using var response = await client.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            cancellationToken
        );
        if (behavior == Behavior.NeverRead)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }

        var bytes = await DrainAsync(await response.Content.ReadAsStreamAsync(cancellationToken), cancellationToken);
        var isGrpc =
            response.Headers.TryGetValues("grpc-status", out var status)
            || response.TrailingHeaders.TryGetValues("grpc-status", out status);

        // The codes of gRPC and HTTP do not overlap.
        var code = isGrpc ? int.Parse(status!.First()) : (int)response.StatusCode;
        var verdict = code switch
        {
            (int)StatusCode.OK or (>= 200 and < 300) => Verdict.Accepted,
            (int)StatusCode.Unauthenticated or (int)StatusCode.PermissionDenied or 401 or 403 => Verdict.Denied,
            _ => Verdict.Rejected,
        };
        return new Answer(verdict, bytes, code);
    }

    private HttpRequestMessage CreateRequest(HttpPayload payload)
    {
        var needsHttp2 = payload.ContentType == GrpcTargets.ContentType || behavior.InFlight > 1;
        var request = new HttpRequestMessage(payload.Method, payload.Url)
        {
            Version = needsHttp2 ? HttpVersion.Version20 : HttpVersion.Version11,
        };
        if (payload.Bytes.Length > 0)
        {
            request.Content = new Body(payload, behavior);
            request.Content.Headers.TryAddWithoutValidation("Content-Type", payload.ContentType ?? "text/plain");
        }

        return request;
    }

    private sealed class Body(HttpPayload payload, Behavior behavior) : HttpContent
    {
        private const int MessagesPerStream = 100;

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(
            Stream stream,
            TransportContext? context,
            CancellationToken cancellationToken
        )
        {
            if (behavior == Behavior.NeverFinish)
            {
                await stream.WriteAsync(payload.Bytes.AsMemory(..^1), cancellationToken);
                await stream.FlushAsync(cancellationToken);
                await Task.Delay(Timeout.Infinite, cancellationToken);
            }

            var count = payload.IsStream && behavior != Behavior.Probe ? MessagesPerStream : 1;
            for (var i = 0; i < count; i++)
            {
                await stream.WriteAsync(payload.Bytes, cancellationToken);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = payload.Bytes.Length;
            return payload.ContentType != GrpcTargets.ContentType;
        }
    }
}
