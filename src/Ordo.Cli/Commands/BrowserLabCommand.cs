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
using Ordo.Cli.Lab;
using Ordo.CommandLine;
using Ordo.Server;
using Ordo.Shared;

namespace Ordo.Cli.Commands;

/// <summary><c>ordo lab</c>: hands out the page in which a cluster runs to be looked at and broken.</summary>
internal static class BrowserLabCommand
{
    private const int DefaultPort = 7480;

    /// <summary>
    /// The page asks no other host for anything, and runs no other script than its own and the members' WebAssembly.
    /// </summary>
    private const string ContentSecurityPolicy =
        "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'; connect-src 'self'; style-src 'self'; img-src 'self' blob: data:; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    public static CliCommand Create()
    {
        var folder = new Argument<string?>("folder")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description =
                "Where lab.zip of the release was unpacked. Not needed beside the sources: the page is built from them.",
            HelpName = "FOLDER",
        };
        var port = CliOptions.IntegerOption(
            "--port",
            $"The port of the page on this machine; {DefaultPort} when it is not given.",
            1,
            HostAndPort.MaxPort
        );
        var command = new CliCommand(
            "lab",
            "Serves a page in which a whole cluster runs in your browser: look at its messages, kill members, cut lines, go back in time.",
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
            // Asked to end.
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
        headers.CacheControl = "no-cache"; // Another build has files of the same names.
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
    }
}
