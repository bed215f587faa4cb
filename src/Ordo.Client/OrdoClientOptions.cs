namespace Ordo.Client;

/// <summary>
/// How a client finds its cluster and how long it tries; <c>AddOrdoClient()</c> binds the section <c>Ordo</c> to it.
/// </summary>
public sealed class OrdoClientOptions
{
    /// <summary>The section of the configuration.</summary>
    public const string SectionName = "Ordo";

    /// <summary>
    /// API addresses of one or more members: <c>host:port</c>, <c>http://host:port</c> or <c>https://host:port</c>.
    /// </summary>
    /// <remarks>
    /// The client finds the others. None stands for those of <c>ordo up</c>: 127.0.0.1:7410, 7420 and 7430.
    /// </remarks>
    public IList<string> Endpoints { get; set; } = [];

    /// <summary>The id of the cluster that is meant; null for the first one found.</summary>
    /// <remarks>
    /// Members of another cluster are never used. <see cref="IOrdoClient.DescribeClusterAsync"/> tells the id.
    /// </remarks>
    public Guid? ClusterId { get; set; }

    /// <summary>
    /// The token that says who asks, where the cluster wants to know (docs/SECURITY.md); null for none.
    /// </summary>
    /// <remarks>Send it to <c>https://</c> endpoints only: in clear everybody on the way can read it.</remarks>
    public string? Token { get; set; }

    /// <summary>A certificate that says who asks, a file in PEM; null for none.</summary>
    public string? Certificate { get; set; }

    /// <summary>The private key of <see cref="Certificate"/>, a file in PEM without a password.</summary>
    public string? CertificateKey { get; set; }

    /// <summary>How long one call tries, all repeats included: 10 ms to 10 minutes. Default 10 s.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long making a connection to one member may take: 10 ms to 1 minute. Default 2 s.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How long a member may leave requests without any answer: 100 ms to 10 minutes. Default 2 s.</summary>
    /// <remarks>
    /// Then the client goes on with another member. What was left open is asked again there, and still done once.
    /// </remarks>
    public TimeSpan StallTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The longest wait before a member that failed is tried again: 10 ms to 10 minutes. Default 2 s.
    /// </summary>
    /// <remarks>
    /// Waits double from 20 ms, until the member gives an outcome again, and are drawn at random below that, so that
    /// many clients do not come back at once. For the same reason a client that lost its member rests up to 20 ms
    /// before it goes to another one.
    /// </remarks>
    public TimeSpan MaxBackoff { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Whether writes use a client session, which makes every retry safe. The default is true.</summary>
    /// <remarks>
    /// Turn it off in a short-lived tool. The client then leaves nothing behind in the cluster, and it works even if
    /// the session quota is exhausted. In exchange, each request is a call of its own, and a write whose response is
    /// lost fails with <see cref="OrdoOutcomeUnknownException"/>, unless it has an idempotency key or only creates or
    /// configures something.
    /// </remarks>
    public bool UseSessions { get; set; } = true;
}
