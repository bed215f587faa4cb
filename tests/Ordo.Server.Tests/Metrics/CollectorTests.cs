using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Ordo.Server.Metrics;
using Ordo.Server.Tests.Hosting;

namespace Ordo.Server.Tests.Metrics;

public sealed class CollectorTests : IAsyncLifetime
{
    private const string Metrics = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
    private const string Traces = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

    private readonly ConcurrentQueue<(string Path, string Text)> _received = [];
    private readonly int _port = FreePorts.Tcp();
    private readonly WebApplication _collector;

    public CollectorTests()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, _port, listen => listen.Protocols = HttpProtocols.Http2)
            );
        _collector = builder.Build();
        _collector.Run(TakeAsync);
    }

    public async ValueTask InitializeAsync() => await _collector.StartAsync(TestContext.Current.CancellationToken);

    public ValueTask DisposeAsync() => _collector.DisposeAsync();

    [Fact]
    public async Task A_collector_gets_the_metrics_of_the_member_and_the_traces_of_its_requests()
    {
        await using var cluster = new Cluster(1)
        {
            With = options => options with { Otlp = $"http://127.0.0.1:{_port}" },
        };
        await using (TraceExport.Start(cluster.OptionsOf(1)))
        {
            await cluster.StartAsync(1);
            await cluster.Api(1).PostAsync("/v1/sequences/told/next");
            await cluster.StopAsync(1); // The last figures are sent then.
        }

        var address = $"127.0.0.1:{cluster.Members[0].ApiPort}";
        await ExpectAsync(Metrics, "ordo.flush.duration", address);
        await ExpectAsync(Traces, "ordo.flush", "POST /v1/sequences/{name}/next", address);
    }

    private Task ExpectAsync(string path, params string[] parts) =>
        Until.TrueAsync(
            () => $"{path} with {string.Join(", ", parts)} among {_received.Count} messages",
            () =>
                Task.FromResult(
                    _received.Any(message =>
                        message.Path == path && parts.All(part => message.Text.Contains(part, StringComparison.Ordinal))
                    )
                )
        );

    /// <summary>
    /// Takes any call of gRPC, whose texts stand in it as they are, and answers with an empty message.
    /// </summary>
    private async Task TakeAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        _received.Enqueue((context.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
        context.Response.ContentType = "application/grpc";
        context.Response.DeclareTrailer("grpc-status");
        await context.Response.Body.WriteAsync(new byte[5]);
        context.Response.AppendTrailer("grpc-status", "0");
    }
}
