using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Ordo.Server.Http;
using Ordo.Server.Operations;
using Ordo.Server.Options;
using Ordo.Server.Runtime;
using Ordo.Server.WebConsole;
using Ordo.Shared;

namespace Ordo.Server.Access;

/// <summary>Applies <see cref="BrowserPolicy"/> to a member's API port, and answers CORS preflight requests.</summary>
internal static class BrowserPolicyMiddleware
{
    /// <summary>
    /// Adds the middleware. Call this method after adding routing. Call it before adding authentication, because a CORS
    /// preflight request carries no token and would be denied.
    /// </summary>
    public static void Use(IApplicationBuilder app, OrdoMemberOptions options, SecurityLog log)
    {
        var policy = new BrowserPolicy(
            GetAllowedHosts(options),
            options.AllowedOrigins,
            $"the setting {SettingKeys.AllowedHosts}",
            $"the setting {SettingKeys.AllowedOrigins}"
        );
        app.Use(next =>
            context =>
            {
                if (ValidateRequest(policy, context) is not { } rejection)
                {
                    return next(context);
                }

                var source = new RequestSource(SecurityLog.UnknownUser, "http", context.Connection.RemoteIpAddress);
                log.Write(source, "Other", OrdoErrorCode.Forbidden, rejection);
                context.Response.WriteProblem(new OperationError(OrdoErrorCode.Forbidden, rejection));
                return Task.CompletedTask;
            }
        );
        policy.UseCors(app);
    }

    private static string? ValidateRequest(BrowserPolicy policy, HttpContext context)
    {
        if (policy.CheckHost(context.Request) is { } unknownHost)
        {
            return unknownHost;
        }

        // The static files of the web pages are exempt from the origin check. They contain no cluster data, and other
        // sites may link to them.
        return
            policy.CheckOrigin(context.Request, getChangesState: static _ => false) is { } crossOrigin
            && !ConsoleFiles.IsRequested(context)
            ? crossOrigin
            : null;
    }

    /// <summary>
    /// Returns the names that a request may use in its Host header. The list protects against DNS rebinding. With TLS,
    /// all names are allowed, because the browser already checks the name against the certificate.
    /// </summary>
    private static IEnumerable<string> GetAllowedHosts(OrdoMemberOptions options)
    {
        if (options.Certificate is not null)
        {
            return [BrowserPolicy.Wildcard];
        }

        // Keep only DNS names. The setting "listen" can be *, meaning all network interfaces. In the list of allowed
        // hosts, that value would allow every host name.
        var ownNames = options
            .Members.Select(member => member.Address)
            .Append(options.ListenAddress)
            .Where(name => Uri.CheckHostName(name) == UriHostNameType.Dns);
        return [.. ownNames, .. options.AllowedHosts];
    }
}
