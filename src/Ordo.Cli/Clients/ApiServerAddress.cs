using System.Diagnostics.CodeAnalysis;
using Ordo.CommandLine;

namespace Ordo.Cli.Clients;

/// <summary>The address of the API port of one member.</summary>
internal sealed record ApiServerAddress(string Host, int Port, bool UsesTls = false)
{
    private const string HttpPrefix = "http://";
    private const string HttpsPrefix = "https://";

    public string Url => $"{(UsesTls ? HttpsPrefix : HttpPrefix)}{this}";

    /// <summary>
    /// Parses a comma-separated list. Each item is <c>host:port</c>, a URL, or only a port. An item that is only a port
    /// uses the host of the previous item, or 127.0.0.1 if it comes first.
    /// </summary>
    public static bool TryParseList(string text, [NotNullWhen(true)] out IReadOnlyList<ApiServerAddress>? servers)
    {
        var found = new List<ApiServerAddress>();
        var (host, isSecure) = ("127.0.0.1", false);
        servers = found;
        foreach (var item in text.Split(',', StringSplitOptions.TrimEntries))
        {
            var scheme = Array.Find([HttpPrefix, HttpsPrefix], scheme =>
                item.StartsWith(scheme, StringComparison.OrdinalIgnoreCase)
            );
            var address = scheme is null ? item : item[scheme.Length..].TrimEnd('/');
            var colon = address.LastIndexOf(':');
            host = colon < 0 ? host : address[..colon].Trim('[', ']');
            isSecure = scheme == HttpsPrefix || (colon < 0 && isSecure);
            if (!HostAndPort.TryCreate(host, address[(colon + 1)..], out var parsed, out _))
            {
                servers = null;
                return false;
            }

            found.Add(new ApiServerAddress(host, parsed.Port, isSecure));
        }

        return true;
    }

    public override string ToString() => new HostAndPort(Host, Port).ToString();
}
