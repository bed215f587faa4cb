using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ordo.Client.Connections;
using Ordo.Shared;

namespace Ordo.Client;

/// <summary>Validated options, with a clock and a random number generator that tests can replace.</summary>
internal sealed record ClientSettings(
    IReadOnlyList<Uri> Endpoints,
    Guid? ClusterId,
    TimeSpan CallTimeout,
    TimeSpan ConnectTimeout,
    TimeSpan StallTimeout,
    TimeSpan MaxBackoff,
    TimeProvider Clock,
    Random Random
)
{
    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxTimeout = TimeSpan.FromMinutes(10);

    public RetryPolicy RetryPolicy { get; init; } = new(Random);

    /// <summary>The bearer token, or null.</summary>
    public string? AccessToken { get; init; }

    /// <inheritdoc cref="OrdoClientOptions.AllowInsecureToken"/>
    public bool AllowInsecureToken { get; init; }

    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>The CAs that verify the members, or null for the system's trust store.</summary>
    public X509ChainPolicy? TrustPolicy { get; init; }

    /// <summary>
    /// How long a connection attempt may take before the client also tries the next address or member.
    /// </summary>
    public TimeSpan ConnectionAttemptDelay { get; init; } = HostConnector.DefaultAttemptDelay;

    /// <inheritdoc cref="OrdoClientOptions.UseSessions"/>
    public bool UseSessions { get; init; } = true;

    /// <summary>Whether concurrent requests for one ID may form a <see cref="Requests.RequestGroup"/>.</summary>
    public bool MergeIdRequests { get; init; } = true;

    /// <summary>
    /// How long the client waits for the other endpoints to report their cluster IDs when it first connects. The client
    /// uses the IDs to check that all endpoints belong to one cluster.
    /// </summary>
    public TimeSpan ClusterIdCheckTimeout { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>How long disposal waits for sessions to close. Sessions that stay open expire after a day.</summary>
    public TimeSpan CloseSessionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the IP addresses of a host.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> ResolveHost { get; init; } = Dns.GetHostAddressesAsync;

    private readonly long _createdAt = Clock.GetTimestamp();
    private readonly long _realCreatedAt = ClientClock.WithoutPauses(Clock).GetTimestamp();

    /// <summary>The call timeout in the units of <see cref="TimeProvider.GetTimestamp"/>.</summary>
    public long CallTimeoutInTimestampTicks { get; } = (long)(CallTimeout.TotalSeconds * Clock.TimestampFrequency);

    /// <summary>
    /// The time since these settings were created. It serves as the monotonic clock for backoffs and for the deadlines
    /// of unary calls.
    /// </summary>
    public TimeSpan ElapsedSinceCreation => Clock.GetElapsedTime(_createdAt);

    /// <summary>
    /// The clock of leases and metrics. Unlike <see cref="Clock"/>, it keeps running and fires its timers while the
    /// thread pool is blocked.
    /// </summary>
    public TimeProvider RealClock => ClientClock.WithoutPauses(Clock);

    /// <summary>The time since these settings were created, according to <see cref="RealClock"/>.</summary>
    public TimeSpan RealTime => RealClock.GetElapsedTime(_realCreatedAt);

    /// <summary>
    /// Returns one message for each invalid option. Each starts with the option's name, so that the caller can prepend
    /// the configuration section.
    /// </summary>
    public static List<string> Validate(OrdoClientOptions options) =>
        [
            .. EndpointPolicy.Validate(options),
            .. ValidateClientCertificate(options),
            .. ValidateCaCertificate(options),
            .. ValidateDurationRange(nameof(options.Timeout), options.Timeout, MinTimeout, MaxTimeout),
            .. ValidateDurationRange(
                nameof(options.ConnectTimeout),
                options.ConnectTimeout,
                MinTimeout,
                TimeSpan.FromMinutes(1)
            ),
            .. ValidateDurationRange(
                nameof(options.StallTimeout),
                options.StallTimeout,
                TimeSpan.FromMilliseconds(100),
                MaxTimeout
            ),
            .. ValidateDurationRange(nameof(options.MaxBackoff), options.MaxBackoff, MinTimeout, MaxTimeout),
        ];

    public static ClientSettings FromOptions(OrdoClientOptions options, TimeProvider clock, Random random)
    {
        var errors = Validate(options);
        if (errors.Count > 0)
        {
            throw new ArgumentException(string.Join(" ", errors), nameof(options));
        }

        return new ClientSettings(
            EndpointPolicy.Resolve(options),
            options.ClusterId,
            options.Timeout,
            options.ConnectTimeout,
            options.StallTimeout,
            options.MaxBackoff,
            clock,
            random
        )
        {
            AccessToken = options.Token,
            AllowInsecureToken = options.AllowInsecureToken,
            UseSessions = options.UseSessions,
            TrustPolicy = LoadTrustPolicy(options),
            ClientCertificate = string.IsNullOrEmpty(options.Certificate)
                ? null
                : PemCertificate.Load(options.Certificate, options.CertificateKey),
        };
    }

    private static X509ChainPolicy? LoadTrustPolicy(OrdoClientOptions options) =>
        string.IsNullOrEmpty(options.CaCertificate) ? null : PemCertificate.LoadTrustPolicy(options.CaCertificate);

    private static string[] ValidateCaCertificate(OrdoClientOptions options)
    {
        try
        {
            LoadTrustPolicy(options);
            return [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            return [$"CaCertificate '{options.CaCertificate}' cannot be loaded. {failure.Message}"];
        }
    }

    private static string[] ValidateClientCertificate(OrdoClientOptions options)
    {
        try
        {
            using var certificate = string.IsNullOrEmpty(options.Certificate)
                ? null
                : PemCertificate.Load(options.Certificate, options.CertificateKey);
            return [];
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            return
            [
                $"Certificate '{options.Certificate}' with CertificateKey '{options.CertificateKey}' cannot be loaded. "
                    + $"{failure.Message} Specify a certificate and its private key as PEM files.",
            ];
        }
    }

    private static string[] ValidateDurationRange(string name, TimeSpan value, TimeSpan min, TimeSpan max) =>
        value >= min && value <= max ? [] : [$"{name} is {value}, which is out of range. Use {min} to {max}."];
}
