using System.ComponentModel.DataAnnotations;

namespace Ordo.Server.Options;

/// <summary>The settings of the etcd log backend.</summary>
/// <remarks>They are declared here, and not with the backend, so that every member can validate a whole file.</remarks>
internal sealed record EtcdOptions
{
    /// <summary>The etcd servers, each as <c>host:port</c>, or <c>https://host:port</c> for TLS.</summary>
    [Setting(SettingKeys.EtcdServers), EtcdServerList]
    public IReadOnlyList<string> Servers { get; init; } = [];

    /// <summary>The prefix of all keys of this cluster. Clusters that share an etcd need different prefixes.</summary>
    [Setting(SettingKeys.EtcdPrefix), EtcdKeyPrefix]
    public string KeyPrefix { get; init; } = "ordo/";

    /// <summary>
    /// The member rejects commands while etcd's database is larger than this. From three quarters of this size, it
    /// rejects the users who have written the most.
    /// </summary>
    [Setting("etcd:maxBytes"), Range(16L << 20, 1L << 40, ErrorMessage = "{1} to {2} bytes")]
    public long MaxDatabaseBytes { get; init; } = 1L << 30;

    /// <summary>The etcd user as <c>name:password</c>. Empty if etcd requires no authentication.</summary>
    [Setting(SettingKeys.EtcdUser, IsSecret = true), OptionalUserAndPassword]
    public string UserAndPassword { get; init; } = "";

    /// <summary>A PEM file with the CA certificates for etcd. Empty to use those of the operating system.</summary>
    [Setting("etcd:ca")]
    public string ServerCaFile { get; init; } = "";

    /// <summary>A PEM file with the client certificate that this member presents to etcd. Empty for none.</summary>
    [Setting("etcd:certificate")]
    public string ClientCertificateFile { get; init; } = "";

    /// <summary>A PEM file with the private key of the client certificate.</summary>
    [Setting("etcd:key")]
    public string ClientKeyFile { get; init; } = "";

    /// <summary>
    /// Returns whether an entry of <see cref="Servers"/> is an HTTP or HTTPS address with an explicit port and no path.
    /// </summary>
    public static bool IsValidServer(string server) =>
        ParseServer(server) is { Scheme: "http" or "https", PathAndQuery: "/" } url
        && server.EndsWith($":{url.Port}", StringComparison.Ordinal);

    /// <summary>Converts an entry of <see cref="Servers"/> to a URL. Returns null if the entry is malformed.</summary>
    public static Uri? ParseServer(string server)
    {
        var text = server.Contains("://", StringComparison.Ordinal) ? server : $"http://{server}";
        return Uri.TryCreate(text, UriKind.Absolute, out var url) ? url : null;
    }

    /// <summary>Whether the connection to a server crosses the network in clear text.</summary>
    public static bool IsRemoteWithoutTls(string server) =>
        ParseServer(server) is { Scheme: "http", IsLoopback: false };
}
