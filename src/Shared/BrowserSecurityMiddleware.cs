using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.CommandLine;

namespace Ordo.Shared;

/// <summary>
/// Applies <c>BrowserPolicy</c> to the web servers of <c>ordo lab</c> and the reference systems. These servers have no
/// settings file, so they read the allowed hosts and origins from environment variables.
/// </summary>
internal sealed class BrowserSecurityMiddleware
{
    // A cluster member reads its settings http:allowedHosts and http:allowedOrigins from the same variables.
    private const string AllowedHostsVariable = "ORDO_HTTP__ALLOWEDHOSTS";
    private const string AllowedOriginsVariable = "ORDO_HTTP__ALLOWEDORIGINS";

    /// <summary>
    /// The DNS name that clients use for this server. Set it only if it differs from the machine's name.
    /// </summary>
    public string? PublicHostName { get; init; }

    /// <summary>
    /// The function that reads an environment variable. By default, it reads the environment of this process.
    /// </summary>
    public Func<string, string?> GetEnvironmentVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>
    /// Returns whether an origin belongs to another server of the same distributed system. Pages from such an origin
    /// may call this server.
    /// </summary>
    public Func<Uri, bool> IsPeerOrigin { get; init; } = _ => false;

    /// <summary>Returns whether a GET request has a side effect. The default function always returns false.</summary>
    public Func<HttpRequest, bool> IsStateChangingGet { get; init; } = _ => false;

    /// <summary>
    /// Adds the host and origin checks to an application. The application must have called <c>AddCors</c>.
    /// </summary>
    /// <exception cref="CommandException">The allowed hosts or origins contain an invalid entry.</exception>
    public void AddTo(WebApplication app)
    {
        var hosts = ParseListEnvironmentVariable(
            AllowedHostsVariable,
            BrowserPolicy.IsValidHostEntry,
            "host names without a port, such as ordo.example.com or *.example.com"
        );
        var origins = ParseListEnvironmentVariable(
            AllowedOriginsVariable,
            BrowserPolicy.IsValidOriginEntry,
            "origins without a path or a default port, such as https://app.example.com"
        );
        var policy = new BrowserPolicy(
            PublicHostName is not null && BrowserPolicy.IsValidHostEntry(PublicHostName)
                ? [PublicHostName, .. hosts]
                : hosts,
            origins,
            $"the server's environment variable {AllowedHostsVariable}",
            $"the server's environment variable {AllowedOriginsVariable}"
        );
        app.Use(next =>
            context =>
                CheckBrowserPolicy(policy, context.Request) is { } rejection
                    ? Results.Text(rejection, statusCode: StatusCodes.Status403Forbidden).ExecuteAsync(context)
                    : next(context)
        );
        policy.UseCors(app);
    }

    private string[] ParseListEnvironmentVariable(string variable, Func<string, bool> isValid, string expected)
    {
        var text = GetEnvironmentVariable(variable) ?? "";
        var entries = text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (Array.Find(entries, entry => !isValid(entry)) is { } invalid)
        {
            throw CommandException.Usage($"Invalid entry '{invalid}' in {variable}. Use {expected}.");
        }

        return entries;
    }

    private string? CheckBrowserPolicy(BrowserPolicy policy, HttpRequest request)
    {
        if (policy.CheckHost(request) is { } unknownHost)
        {
            return unknownHost;
        }

        if (policy.CheckOrigin(request, IsStateChangingGet) is not { } crossOrigin)
        {
            return null;
        }

        // The start page is exempt from the origin check, because it contains no data and other sites may link to it.
        var isStartPage = HttpMethods.IsGet(request.Method) && request.Path == "/" && !IsUpgradeRequest(request);
        var isFromPeer =
            Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out var origin) && IsPeerOrigin(origin);
        return isStartPage || isFromPeer ? null : crossOrigin;
    }

    /// <summary>
    /// Detects a WebSocket handshake. It is a GET request that browsers allow across origins, so it must not be
    /// mistaken for a harmless request for the start page.
    /// </summary>
    private static bool IsUpgradeRequest(HttpRequest request) => request.Headers.Upgrade.Count > 0;
}
