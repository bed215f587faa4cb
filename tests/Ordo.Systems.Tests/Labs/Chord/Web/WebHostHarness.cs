using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Systems.Labs.Chord.Web;

namespace Ordo.Systems.Tests.Labs.Chord.Web;

/// <summary>Serves the page of a fake ring on a loopback port.</summary>
internal sealed class WebHostHarness : IAsyncDisposable
{
    private readonly WebApplication _app;

    private WebHostHarness(WebApplication app, int port) => (_app, Port) = (app, port);

    public int Port { get; }

    /// <summary>The base URL, with a trailing slash.</summary>
    public Uri BaseUrl => new($"http://127.0.0.1:{Port}/");

    /// <param name="inspector">The source of the ring's state.</param>
    /// <param name="time">The clock that schedules refreshes, or null for the system clock.</param>
    /// <param name="fixedPort">The port, or null to choose a free one.</param>
    public static async Task<WebHostHarness> StartAsync(
        IRingInspector inspector,
        TimeProvider? time = null,
        int? fixedPort = null
    )
    {
        var port = fixedPort ?? TestPortAllocator.AllocateTcp();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .UseUrls($"http://127.0.0.1:{port}")
            .ConfigureKestrel(kestrel => WebEndpoints.RaiseRequestLineLimit(kestrel.Limits));
        builder.Services.AddRoutingCore();
        builder.Logging.ClearProviders();
        var app = builder.Build();
        app.UseRouting();
        app.MapRingPageAndApi(inspector, time ?? TimeProvider.System);
        await app.StartAsync();
        return new WebHostHarness(app, port);
    }

    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync();
        await _app.DisposeAsync();
    }
}
