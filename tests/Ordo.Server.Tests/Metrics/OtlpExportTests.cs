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

[Kind(TestKind.RealTime)]
public sealed class OtlpExportTests : IAsyncLifetime
{
    private const string MetricsExportRpcPath = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
    private const string TracesExportRpcPath = "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

    private readonly ConcurrentQueue<(string Path, string Text)> _receivedExports = [];
    private readonly int _collectorPort = TestPortAllocator.AllocateTcp();
    private readonly WebApplication _fakeOtlpCollector;

    public OtlpExportTests()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, _collectorPort, listen => listen.Protocols = HttpProtocols.Http2)
            );
        _fakeOtlpCollector = builder.Build();
        _fakeOtlpCollector.Run(HandleExportAsync);
    }

    public async ValueTask InitializeAsync() =>
        await _fakeOtlpCollector.StartAsync(TestContext.Current.CancellationToken);

    public ValueTask DisposeAsync() => _fakeOtlpCollector.DisposeAsync();

    [Fact]
    public async Task Exports_metrics_and_request_traces_to_the_collector()
    {
        await using var cluster = new TestCluster(1)
        {
            ConfigureOptions = options => options with { OtlpEndpoint = $"http://127.0.0.1:{_collectorPort}" },
        };
        await using (TraceExporter.Start(cluster.GetMemberOptions(1)))
        {
            await cluster.StartMemberAsync(1);
            await cluster.CreateApiClient(1).PostAsync("/v1/sequences/told/next");
            await cluster.StopMemberAsync(1); // Stopping the member exports its final metrics.
        }

        var address = $"127.0.0.1:{cluster.MemberConfigEntries[0].ApiPort}";
        await WaitForExportAsync(MetricsExportRpcPath, "ordo.flush.duration", address);
        await WaitForExportAsync(TracesExportRpcPath, "ordo.next", "POST /v1/sequences/{name}/next", address);
    }

    private Task WaitForExportAsync(string path, params string[] substrings) =>
        Eventually.TrueAsync(
            () => $"{path} with {string.Join(", ", substrings)} among {_receivedExports.Count} messages",
            () =>
                Task.FromResult(
                    _receivedExports.Any(message =>
                        message.Path == path
                        && substrings.All(substring => message.Text.Contains(substring, StringComparison.Ordinal))
                    )
                )
        );

    /// <summary>
    /// Records a gRPC request as text and returns an empty message. Protobuf stores strings verbatim, so the test can
    /// search the text for them.
    /// </summary>
    private async Task HandleExportAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body);
        _receivedExports.Enqueue((context.Request.Path, Encoding.Latin1.GetString(body.ToArray())));
        context.Response.ContentType = "application/grpc";
        context.Response.DeclareTrailer("grpc-status");
        await context.Response.Body.WriteAsync(new byte[5]);
        context.Response.AppendTrailer("grpc-status", "0");
    }
}
