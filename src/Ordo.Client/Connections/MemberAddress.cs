using System.Globalization;

namespace Ordo.Client.Connections;

/// <summary>
/// Parses a member's API address: <c>host:port</c>, <c>http://host:port</c> or <c>https://host:port</c>.
/// </summary>
internal static class MemberAddress
{
    /// <summary>Returns the scheme, host and port, for logs and errors.</summary>
    public static string Format(Uri address) => address.GetLeftPart(UriPartial.Authority);

    /// <summary>The addresses of the members that <c>ordo up</c> starts by default.</summary>
    public static readonly string[] DefaultEndpoints = ["127.0.0.1:7410", "127.0.0.1:7420", "127.0.0.1:7430"];

    public static bool TryParse(string? text, out Uri address)
    {
        var url = text?.Contains("://", StringComparison.Ordinal) == true ? text : $"http://{text}";
        _ = Uri.TryCreate(url.Trim(), UriKind.Absolute, out var uri);
        address = uri!;
        return uri is { Scheme: "http" or "https", PathAndQuery: "/", Fragment: "", UserInfo: "" }
            && HasExplicitPort(url, uri);
    }

    /// <summary>
    /// Parses an address from the cluster status. Such an address lacks "http" or "https". This method copies the
    /// scheme from <paramref name="sourceAddress"/>, the address of the member that sent the status.
    /// </summary>
    public static bool TryParse(string text, Uri sourceAddress, out Uri address) =>
        TryParse($"{sourceAddress.Scheme}://{text}", out address);

    // Without this check, a missing port would silently become 80 or 443, which is rarely a member's port.
    private static bool HasExplicitPort(string url, Uri uri) =>
        url.TrimEnd('/').EndsWith($":{uri.Port.ToString(CultureInfo.InvariantCulture)}", StringComparison.Ordinal);
}
