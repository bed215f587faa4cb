using System.Net;

namespace Ordo.Client.Connections;

/// <summary>Decides whether a client uses TLS, and which addresses may receive its token.</summary>
internal static class EndpointPolicy
{
    /// <summary>Returns the URLs of the valid endpoints. Either all of them use TLS, or none does.</summary>
    public static List<Uri> Resolve(OrdoClientOptions options)
    {
        var texts = options.Endpoints.Count == 0 ? MemberAddress.DefaultEndpoints : options.Endpoints;
        var endpoints = texts
            .Select(text => MemberAddress.TryParse(text, out var url) ? url : null)
            .OfType<Uri>()
            .ToList();
        var requiresTls =
            endpoints.Exists(UsesTls)
            || options.ClientCertificate is not null
            || options.TrustedCertificates is not null
            || !string.IsNullOrEmpty(options.CaCertificate)
            || !string.IsNullOrEmpty(options.Certificate);
        return requiresTls ? endpoints.ConvertAll(WithTls) : endpoints;
    }

    /// <summary>Returns one message for each problem. Each starts with the name of an option.</summary>
    public static IEnumerable<string> Validate(OrdoClientOptions options)
    {
        foreach (var endpoint in options.Endpoints.Where(endpoint => !MemberAddress.TryParse(endpoint, out _)))
        {
            yield return $"Endpoints contains the invalid address '{endpoint}'. "
                + "Use host:port, http://host:port or https://host:port.";
        }

        if (!Resolve(options).TrueForAll(endpoint => Allows(endpoint, options.HasToken, options.AllowInsecureToken)))
        {
            yield return "Token would be sent without TLS to an address other than loopback. Put https:// before the "
                + "address. To send the token in clear text, set AllowInsecureToken, or pass --allow-insecure-token "
                + "to the CLI.";
        }
    }

    /// <summary>Returns whether a client may connect to a configured or discovered address.</summary>
    public static bool Allows(Uri address, bool hasToken, bool allowInsecureToken) =>
        !hasToken || allowInsecureToken || UsesTls(address) || IsLoopback(address);

    private static bool UsesTls(Uri address) => address.Scheme == Uri.UriSchemeHttps;

    private static Uri WithTls(Uri address) => new UriBuilder(Uri.UriSchemeHttps, address.IdnHost, address.Port).Uri;

    // Other names do not count, because they can resolve to another machine at any time.
    private static bool IsLoopback(Uri address) =>
        IPAddress.TryParse(address.Host, out var ip) ? IPAddress.IsLoopback(ip) : address.Host == "localhost";
}
