using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Forwards gRPC calls to etcd, but can give the errors of another version instead.</summary>
internal sealed class EtcdRelay : IAsyncDisposable
{
    private readonly HttpMessageInvoker _upstream = new(new SocketsHttpHandler { UseProxy = false });
    private readonly WebApplication _app;
    private readonly string _etcdAddress;
    private readonly Func<string, Status?> _selectError;

    /// <param name="selectError">Receives the name of the method. Returns null to forward the call.</param>
    public EtcdRelay(string etcdAddress, Func<string, Status?> selectError)
    {
        (_etcdAddress, _selectError) = (etcdAddress, selectError);
        var port = TestPortAllocator.AllocateTcp();
        Address = $"127.0.0.1:{port}";
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.Limits.MinRequestBodyDataRate = null;
                kestrel.Listen(IPAddress.Loopback, port, listen => listen.Protocols = HttpProtocols.Http2);
            });
        _app = builder.Build();
        _app.Run(HandleAsync);
    }

    public string Address { get; }

    public Task StartAsync() => _app.StartAsync(TestContext.Current.CancellationToken);

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(new CancellationToken(canceled: true));
        await _app.DisposeAsync();
        _upstream.Dispose();
    }

    private async Task HandleAsync(HttpContext http)
    {
        http.Response.ContentType = "application/grpc";
        if (_selectError(http.Request.Path.Value!.Split('/')[^1]) is { } error)
        {
            http.Response.Headers["grpc-status"] = $"{(int)error.StatusCode}";
            http.Response.Headers["grpc-message"] = error.Detail;
            return;
        }

        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{_etcdAddress}{http.Request.Path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new DuplexContent(http.Request.Body) { Headers = { ContentType = new("application/grpc") } },
        };
        using var response = await _upstream.SendAsync(request, http.RequestAborted);
        foreach (var (name, values) in response.Headers)
        {
            http.Response.Headers[name] = values.ToArray();
        }

        await response.Content.CopyToAsync(http.Response.Body, http.RequestAborted);
        foreach (var (name, values) in response.TrailingHeaders)
        {
            http.Response.AppendTrailer(name, values.ToArray());
        }
    }

    /// <summary>Unlike <see cref="StreamContent"/>, this lets the response begin before the request ends.</summary>
    private sealed class DuplexContent(Stream source) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            var buffer = new byte[16 * 1024];
            while (await source.ReadAsync(buffer) is > 0 and var count)
            {
                await stream.WriteAsync(buffer.AsMemory(0, count));
                await stream.FlushAsync();
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = -1;
            return false;
        }
    }
}
