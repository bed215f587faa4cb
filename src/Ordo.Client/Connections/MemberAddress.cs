using System.Globalization;

namespace Ordo.Client.Connections;

/// <summary>
/// Where the API of a member is: <c>host:port</c>, <c>http://host:port</c> or <c>https://host:port</c>.
/// </summary>
internal static class MemberAddress
{
    /// <summary>What <c>ordo up</c> starts when nothing else is asked for.</summary>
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
    /// The other members' addresses come without a scheme: they speak what the member that told them speaks.
    /// </summary>
    public static bool TryParse(string text, Uri sourceAddress, out Uri address) =>
        TryParse($"{sourceAddress.Scheme}://{text}", out address);

    // The scheme's default port would be taken without a word, and no member listens there.
    private static bool HasExplicitPort(string url, Uri uri) =>
        url.TrimEnd('/').EndsWith($":{uri.Port.ToString(CultureInfo.InvariantCulture)}", StringComparison.Ordinal);
}
