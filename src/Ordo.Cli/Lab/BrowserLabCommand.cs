using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Shared;

namespace Ordo.Cli.Lab;

/// <summary><c>ordo lab</c>: serves a web page that simulates a cluster and lets the user inject faults.</summary>
internal static class BrowserLabCommand
{
    private const int DefaultPort = 7480;

    /// <summary>Restricts the page to its own origin, its own scripts and WebAssembly.</summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; connect-src 'self'; "
        + "style-src 'self'; img-src 'self' blob: data:; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public static CliCommand Create()
    {
        var folder = new Argument<string?>("folder")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "The folder that contains the simulator's web page. To get the page, unpack lab.zip from an Ordo "
                + "release. In a source checkout, omit this argument to build the page.",
            HelpName = "FOLDER",
        };
        var port = CliOptions.IntegerOption(
            "--port",
            $"The local port to listen on. Default: {DefaultPort}.",
            1,
            HostAndPort.MaxPort
        );
        var command = new CliCommand(
            "lab",
            "Serves a page that simulates a cluster in your browser. You can inspect messages, kill members, "
                + "partition the network and rewind time.",
            "ordo lab",
            "ordo lab --port 8080",
            "ordo lab ~/Downloads/lab"
        )
        {
            folder,
            port,
        };
        command.SetAction(parsed => RunAsync(parsed.GetValue(folder), (int)(parsed.GetValue(port) ?? DefaultPort)));
        return command;
    }

    private static async Task<int> RunAsync(string? folder, int port)
    {
        using var stop = new ShutdownSignals();
        try
        {
            using var page = await LabWebAssets.FindOrBuildAsync(folder, stop.ShutdownToken);
            using var files = new PhysicalFileProvider(page.WebRootPath);
            var address = new IPEndPoint(IPAddress.Loopback, port);
            await using var app = CreateWebServer(address);
            app.Use(
                async (context, next) =>
                {
                    await page.BuildInjectedBugOnDemandAsync(context.Request.Path, stop.ShutdownToken);
                    await next(context);
                }
            );
            app.UseFileServer(
                new FileServerOptions
                {
                    FileProvider = files,
                    StaticFileOptions =
                    {
                        OnPrepareResponse = file => SetResponseHeaders(file.Context.Response.Headers),
                    },
                }
            );
            try
            {
                await app.StartAsync(stop.ShutdownToken);
            }
            catch (Exception failure) when (failure is IOException or SocketException)
            {
                throw LocalPorts.CheckCanListen(address, $"port {port}") ?? new ListenException(failure.Message);
            }

            Console.Out.WriteLine($"http://localhost:{port}/");
            await Task.Delay(Timeout.Infinite, stop.ShutdownToken);
        }
        catch (OperationCanceledException) when (stop.ShutdownToken.IsCancellationRequested)
        {
            // A signal is the normal way to stop this command.
        }

        return 0;
    }

    private static WebApplication CreateWebServer(IPEndPoint address)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<IHostLifetime, NoopHostLifetime>().AddCors();
        builder
            .Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace)
            .SetMinimumLevel(LogLevel.Error)
            .AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Listen(address);
            });
        var app = builder.Build();
        new BrowserSecurityMiddleware().AddTo(app);
        return app;
    }

    private static void SetResponseHeaders(IHeaderDictionary headers)
    {
        // File names do not change between builds, so the browser must check that its cached copy is current.
        headers.CacheControl = "no-cache";
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
    }
}
