using System.Security.Cryptography.X509Certificates;
using Ordo.Client.Connections;

namespace Ordo.Client;

/// <summary>
/// The endpoints, credentials and timeouts of a client. <c>AddOrdoClient()</c> reads them from the configuration.
/// </summary>
public sealed class OrdoClientOptions
{
    /// <summary>The name of the configuration section that contains these options.</summary>
    public const string SectionName = "Ordo";

    /// <summary>
    /// API addresses of one or more members: <c>host:port</c>, <c>http://host:port</c> or <c>https://host:port</c>.
    /// All of them use TLS if one does, or if any certificate is set.
    /// </summary>
    /// <remarks>
    /// The client discovers the other members. An empty list selects the members that <c>ordo up</c> starts, on ports
    /// 7410, 7420 and 7430 of 127.0.0.1. A client with sessions that frequently requests IDs, publishes or acquires
    /// locks moves to the leader if the leader is in this list. To keep a client at a nearby member while that member
    /// is available, list only that member.
    /// </remarks>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>The ID of the expected cluster, or null to accept the first cluster that the client reaches.</summary>
    /// <remarks>
    /// Every request carries the ID, and other clusters reject it. <see cref="IOrdoClient.GetClusterAsync"/> returns
    /// the ID. Without this option, a new client refuses endpoints of two clusters only if both answer within 0.5
    /// seconds.
    /// </remarks>
    public Guid? ClusterId { get; set; }

    /// <summary>The bearer token that authenticates the client, or null for none.</summary>
    /// <remarks>Without TLS, it is sent only to loopback addresses. See <see cref="AllowInsecureToken"/>.</remarks>
    public string? Token { get; set; }

    /// <summary>The path of a file with the bearer token, such as that of a Kubernetes service account.</summary>
    /// <remarks>
    /// The client reads the file whenever it starts a gRPC call or stream, so the token can be replaced at any time.
    /// The file must exist when the client is created. If it is empty or missing later, the previous token is used.
    /// </remarks>
    public string? TokenFile { get; set; }

    /// <summary>Returns the current bearer token. Use it instead of <see cref="Token"/> if the token changes.</summary>
    /// <remarks>
    /// The client calls it on the thread pool whenever it starts a gRPC call or stream, so it should cache the token.
    /// If it fails or is slow, the client uses the previous token. A stream whose token is rejected is opened again.
    /// The renewal of leases never waits for the callback, and uses the latest token that it has returned.
    /// </remarks>
    public Func<CancellationToken, ValueTask<string>>? TokenProvider { get; set; }

    /// <summary>
    /// Whether the token may be sent without TLS to addresses other than loopback. The default is false.
    /// </summary>
    /// <remarks>
    /// While this is false, such an endpoint is an error, and the client ignores such a member if it discovers one.
    /// Anyone who can read the network traffic can use a token that is sent without TLS. This option never turns TLS
    /// off.
    /// </remarks>
    public bool AllowInsecureToken { get; set; }

    /// <summary>The path of a PEM file with the certificate that authenticates the client, or null for none.</summary>
    public string? Certificate { get; set; }

    /// <summary>The path of an unencrypted PEM file with the private key of <see cref="Certificate"/>.</summary>
    public string? CertificateKey { get; set; }

    /// <summary>
    /// The path of a PEM file with the CA certificates that verify the members, or null to use the system's trust
    /// store.
    /// </summary>
    public string? CaCertificate { get; set; }

    /// <summary>A certificate with its private key, to use instead of the file <see cref="Certificate"/>.</summary>
    /// <remarks>The client does not dispose of it. Keep it usable for as long as the client.</remarks>
    public X509Certificate2? ClientCertificate { get; set; }

    /// <summary>The CAs that verify the members, to use instead of the file <see cref="CaCertificate"/>.</summary>
    public X509Certificate2Collection? TrustedCertificates { get; set; }

    /// <summary>
    /// The timeout of a call, including its retries, from 10 ms to 10 minutes. The default is 10 seconds.
    /// </summary>
    /// <remarks>
    /// In a burst, calls wait in the client until earlier calls have completed. For such a call, the timeout starts
    /// again whenever an earlier call gets its result. The client's timeouts also do not count time in which the
    /// application's thread pool is blocked. Use a cancellation token to limit the total time.
    /// </remarks>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>The timeout for connecting to one member, from 10 ms to 1 minute. The default is 2 seconds.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long the client waits for any response before it fails over to another member, from 100 ms to 10 minutes.
    /// The default is 2 seconds.
    /// </summary>
    /// <remarks>
    /// The client resends the pending requests to the new member. Each still takes effect at most once. The limit
    /// also applies to subscriptions and other long waits, during which the client regularly probes the member. A
    /// client with several endpoints moves earlier if another member reports that the cluster has gone on without the
    /// silent one.
    /// </remarks>
    public TimeSpan StallTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The maximum delay before the client tries a failed member again, from 10 ms to 10 minutes. The default is 2
    /// seconds.
    /// </summary>
    /// <remarks>
    /// The delay starts at 20 ms and doubles with each failure, until the member processes a request again. The client
    /// randomizes the delay, so that clients do not all reconnect at once. For the same reason, a client that loses its
    /// connection waits a random time of up to 20 ms before it connects to another member.
    /// </remarks>
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether writes use a client session, which makes every retry safe. The default is true.</summary>
    /// <remarks>
    /// A session is a record in the cluster that deduplicates the client's retries. Turn sessions off in a short-lived
    /// tool. The tool then leaves no record behind. Without sessions,
    /// requests are not batched, and only idempotent writes are retried after a lost response. Examples are writes with
    /// an idempotency key, and a consumer's acknowledgments. Other writes, including changes of settings, fail with
    /// <see cref="OrdoOutcomeUnknownException"/>.
    /// </remarks>
    public bool UseSessions { get; set; } = true;

    internal bool HasToken =>
        !string.IsNullOrEmpty(Token) || !string.IsNullOrEmpty(TokenFile) || TokenProvider is not null;

    /// <summary>Returns the URLs to which a client with these options connects. It does not use the network.</summary>
    /// <returns>The endpoints in their order, each with the scheme that the client uses.</returns>
    /// <exception cref="InvalidOperationException">An endpoint is invalid, or must not receive the token.</exception>
    public IReadOnlyList<Uri> GetEndpointUrls() =>
        EndpointPolicy.Validate(this).FirstOrDefault() is { } error
            ? throw new InvalidOperationException(error)
            : EndpointPolicy.Resolve(this);
}
