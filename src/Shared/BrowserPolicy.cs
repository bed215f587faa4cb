using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Ordo.Shared;

/// <summary>
/// Prevents web pages on other sites from sending requests to this server through a visitor's browser.
/// </summary>
/// <remarks>
/// <para>
/// A page can attack in two ways. It can send a cross-origin request, which <see cref="CheckOrigin"/> rejects. It can
/// also point its own DNS name at the server (DNS rebinding), so that the browser treats the server as the page's own
/// origin. <see cref="CheckHost"/> detects this second attack from the <c>Host</c> header.
/// </para>
/// <para>Both checks run for every request. They allocate no memory for requests from non-browser clients.</para>
/// </remarks>
internal sealed class BrowserPolicy
{
    /// <summary>In the list of allowed hosts or origins, this entry allows every host or origin.</summary>
    public const string Wildcard = "*";

    private const string SubdomainWildcard = "*.";

    private static readonly TimeSpan PreflightMaxAge = TimeSpan.FromMinutes(10);

    private readonly string[] _allowedHosts;
    private readonly string[] _allowedOrigins;
    private readonly string _hostsSettingName;
    private readonly string _originsSettingName;

    /// <param name="hosts">The allowed names besides IP addresses, localhost and the name of this machine.</param>
    /// <param name="origins">The origins that may send cross-origin requests.</param>
    /// <param name="hostsSetting">The name of the setting that lists the hosts. Error messages show it.</param>
    /// <param name="originsSetting">The name of the setting that lists the origins. Error messages show it.</param>
    public BrowserPolicy(
        IEnumerable<string> hosts,
        IEnumerable<string> origins,
        string hostsSetting,
        string originsSetting
    )
    {
        // RFC 6761, section 6.3, reserves the subdomains of localhost, so nobody can register one.
        _allowedHosts = ["localhost", "*.localhost", Dns.GetHostName(), .. hosts.Select(host => host.TrimEnd('.'))];
        _allowedOrigins = [.. origins];
        _hostsSettingName = hostsSetting;
        _originsSettingName = originsSetting;
    }

    /// <summary>Returns whether an entry is a host name without a port, <c>*.domain</c> or <c>*</c>.</summary>
    public static bool IsValidHostEntry(string entry)
    {
        var name = entry.StartsWith(SubdomainWildcard, StringComparison.Ordinal) ? entry[2..] : entry;
        return entry == Wildcard || Uri.CheckHostName(name) != UriHostNameType.Unknown;
    }

    /// <summary>
    /// Returns whether an entry in the list of allowed origins is valid. It must be <c>*</c> or an origin such as
    /// <c>https://example.com</c>, without a path or a default port. The origin <c>null</c> is invalid, because any
    /// site can make a browser send it.
    /// </summary>
    public static bool IsValidOriginEntry(string entry) =>
        entry == Wildcard
        || (
            Uri.TryCreate(entry, UriKind.Absolute, out var url)
            && url.Host.Length > 0
            && entry.Equals($"{url.Scheme}://{url.Authority}", StringComparison.OrdinalIgnoreCase)
        );

    /// <summary>Adds middleware that answers preflight requests and sets CORS headers for allowed origins.</summary>
    /// <remarks>
    /// Call this method after adding the host and origin checks. The application must have called <c>AddCors</c>.
    /// </remarks>
    public void UseCors(IApplicationBuilder app)
    {
        if (_allowedOrigins.Length > 0)
        {
            app.UseCors(cors =>
                cors.SetIsOriginAllowed(AllowsOrigin)
                    .AllowAnyMethod()
                    .AllowAnyHeader()
                    .WithExposedHeaders("*")
                    .SetPreflightMaxAge(PreflightMaxAge)
            );
        }
    }

    /// <summary>Checks the <c>Host</c> header. Returns why the request is rejected, or null.</summary>
    public string? CheckHost(HttpRequest request)
    {
        var name = WithoutPort(request.Headers.Host.ToString());

        // Allow a request without a Host header, such as an HTTP/1.0 health check. It cannot come from a browser,
        // because browsers always send that header.
        if (name.IsEmpty || IsAllowedHost(name) || IsNativeGrpc(request))
        {
            return null;
        }

        return $"Requests that address this server as '{name}' are not allowed. Connect by IP address, or add "
            + $"that host name to {_hostsSettingName} on the server.";
    }

    /// <summary>
    /// Checks whether a request comes from a web page whose origin is not allowed. Returns why the request is
    /// rejected, or null.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="getChangesState">Returns whether this GET or HEAD request has a side effect.</param>
    public string? CheckOrigin(HttpRequest request, Func<HttpRequest, bool> getChangesState)
    {
        // Sec-Fetch-Site can be trusted, because a page can neither set nor remove it. Check it before comparing Origin
        // with Host, because that comparison fails behind a proxy that rewrites Host.
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site == "same-origin")
        {
            return null;
        }

        var origin = request.Headers.Origin.ToString();
        if (origin.Length > 0)
        {
            var isSameOrigin = site.Length == 0 && IsSameHostUrl(origin, request);
            return isSameOrigin || AllowsOrigin(origin)
                ? null
                : CreateCrossOriginRejection($"The request comes from '{origin}'");
        }

        if (site is not ("" or "none"))
        {
            return CreateCrossOriginRejection("The request comes from a link or an embedded resource on another site");
        }

        // The request may still come from another site, in two cases:
        // - A link opened from another program has the site "none", even after another server has redirected it.
        // - Over cleartext HTTP, browsers omit Sec-Fetch-Site unless the server is localhost.
        // In both cases the attacker cannot read the response, so reject only requests that change state.
        if (site == "none" || MayBeCrossSiteRequest(request))
        {
            request.HttpContext.Response.Headers["Cross-Origin-Resource-Policy"] = "same-origin";
            var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
            if (!isRead || getChangesState(request))
            {
                return CreateCrossOriginRejection(
                    "The request would change data, and the browser did not send its origin, so it may "
                        + "come from another site"
                );
            }
        }

        return null;
    }

    private bool AllowsOrigin(string origin) =>
        _allowedOrigins.Contains(Wildcard) || _allowedOrigins.Contains(origin, StringComparer.OrdinalIgnoreCase);

    private string CreateCrossOriginRejection(string cause) =>
        $"{cause}. Cross-origin requests are rejected. To let a page call this server with fetch(), add the "
        + $"page's origin to {_originsSettingName}.";

    private bool IsAllowedHost(ReadOnlySpan<char> name)
    {
        // An IP address involves no DNS lookup, so it cannot be rebound.
        if (IPAddress.IsValid(name))
        {
            return true;
        }

        name = name.TrimEnd('.');
        foreach (var host in _allowedHosts)
        {
            var matches = host.StartsWith('*')
                ? name.EndsWith(host.AsSpan(1), StringComparison.OrdinalIgnoreCase)
                : name.Equals(host, StringComparison.OrdinalIgnoreCase);
            if (matches)
            {
                return true;
            }
        }

        return false;
    }

    private static ReadOnlySpan<char> WithoutPort(ReadOnlySpan<char> host)
    {
        var colon = host.LastIndexOf(':');
        return colon > host.LastIndexOf(']') ? host[..colon] : host;
    }

    /// <summary>
    /// Returns whether a request is a gRPC call from a client other than a browser. Browsers add <c>Origin</c> to every
    /// POST request, so a call without that header cannot come from a web page.
    /// </summary>
    private static bool IsNativeGrpc(HttpRequest request) =>
        HttpProtocol.IsHttp2(request.Protocol)
        && HttpMethods.IsPost(request.Method)
        && request.Headers.Origin.Count == 0
        && request.ContentType?.StartsWith("application/grpc", StringComparison.Ordinal) == true;

    /// <summary>
    /// Returns whether the request may come from a page on another site. A <c>Referer</c> header identifies the site,
    /// and a page cannot forge it. Without that header, the result is true for every request from a browser. Browsers
    /// are recognized by "Gecko" in the user agent, which a page cannot change without a preflight request.
    /// </summary>
    private static bool MayBeCrossSiteRequest(HttpRequest request)
    {
        var referrer = request.Headers.Referer.ToString();
        return referrer.Length > 0
            ? !IsSameHostUrl(referrer, request)
            : request.Headers.UserAgent.ToString().Contains("Gecko", StringComparison.Ordinal);
    }

    /// <summary>
    /// Returns whether a URL has the same host and port as the request. The scheme is not compared, because a proxy may
    /// have terminated TLS.
    /// </summary>
    private static bool IsSameHostUrl(string text, HttpRequest request) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url.Authority.Length > 0
        && url.Authority.Equals(request.Headers.Host, StringComparison.OrdinalIgnoreCase);
}
