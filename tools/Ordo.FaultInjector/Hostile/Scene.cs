using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.FaultInjector.Hostile;

internal sealed record Ports(int Api, int ZooKeeper, int Peer);

/// <summary>A user with two leases. Requests that end a lease get the spare one.</summary>
internal sealed record Account(string Token, long Lease, long SpareLease);

internal static class Roles
{
    public const string Anonymous = "anonymous";
    public const string Reader = "reader";
    public const string Writer = "writer";
    public const string Victim = "victim";

    public static IReadOnlyList<string> Hostile { get; } = [Anonymous, Reader, Writer];
}

/// <summary>What the clients know about a cluster. The attacker's process receives it as JSON.</summary>
/// <param name="Members">The ports of the members. During an attack, the leader comes first.</param>
/// <param name="Accounts">The account of each role, except for the anonymous one.</param>
/// <param name="OpenApi">The OpenAPI document that the members serve.</param>
internal sealed record Scene(Ports[] Members, string CaPem, Dictionary<string, Account> Accounts, string OpenApi)
{
    private readonly X509Certificate2 _ca = X509Certificate2.CreateFromPem(CaPem);

    /// <summary>The lease with which the victim holds its lock.</summary>
    public long VictimLease { get; init; }

    /// <summary>The ID and password of a ZooKeeper session that the victim uses.</summary>
    public ConnectRequest VictimSession { get; init; } = new();

    /// <summary>The ID and password of a ZooKeeper session that the victim no longer renews.</summary>
    public ConnectRequest AbandonedSession { get; init; } = new();

    public SslClientAuthenticationOptions CreateTlsOptions() =>
        new()
        {
            TargetHost = "127.0.0.1",
            CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                CustomTrustStore = { _ca },
            },
        };

    public HttpClient CreateHttpClient(Ports member, string? token) =>
        new(new SocketsHttpHandler { SslOptions = CreateTlsOptions(), UseProxy = false })
        {
            BaseAddress = new Uri($"https://127.0.0.1:{member.Api}"),
            DefaultRequestHeaders = { Authorization = token is null ? null : new("Bearer", token) },
        };

    public ZkRequest CreateLogin(string role) => ZkRequest.Auth("digest", $"{role}:{Accounts[role].Token}");
}
