using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Ordo.Aspire.Tests;

/// <summary>Takes the dashboard's place as the OTLP endpoint. It keeps the traces, and discards all else.</summary>
internal sealed class TraceCollector : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _exports = [];
    private readonly int _port = TestPortAllocator.AllocateTcp();
    private readonly WebApplication _app;

    public TraceCollector()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(Listen);
        _app = builder.Build();
        _app.Run(ReceiveAsync);
    }

    public string Url => $"http://localhost:{_port}";

    public Task StartAsync(CancellationToken cancellationToken) => _app.StartAsync(cancellationToken);

    /// <summary>Searches the exported spans. Protobuf stores their names and tags verbatim.</summary>
    public bool HasReceived(string text) => _exports.Any(export => export.Contains(text, StringComparison.Ordinal));

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private void Listen(KestrelServerOptions kestrel) =>
        kestrel.Listen(IPAddress.Loopback, _port, listen => listen.Protocols = HttpProtocols.Http2);

    private async Task ReceiveAsync(HttpContext http)
    {
        using var reader = new StreamReader(http.Request.Body, Encoding.Latin1);
        var export = await reader.ReadToEndAsync(http.RequestAborted);
        if (http.Request.Path.Value!.Contains("TraceService", StringComparison.Ordinal))
        {
            _exports.Enqueue(export);
        }

        http.Response.ContentType = "application/grpc";
        http.Response.Headers.GrpcStatus = "0";
    }
}
