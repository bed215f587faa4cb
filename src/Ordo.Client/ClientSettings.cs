using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client.Connections;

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
    public BearerTokenSource? Token { get; init; }

    /// <inheritdoc cref="OrdoClientOptions.AllowInsecureToken"/>
    public bool AllowInsecureToken { get; init; }

    public X509Certificate2? ClientCertificate { get; init; }

    /// <summary>Whether the client has loaded its certificate, and must therefore dispose of it.</summary>
    public bool OwnsCertificate { get; init; }

    /// <summary>The CAs that verify the members, or null for the system's trust store.</summary>
    public X509ChainPolicy? TrustPolicy { get; init; }

    /// <summary>
    /// How long a connection attempt may take before the client also tries the next address or member.
    /// </summary>
    public TimeSpan ConnectionAttemptDelay { get; init; } = HostConnector.DefaultAttemptDelay;

    /// <inheritdoc cref="SilentMemberRule.MinSilence"/>
    public TimeSpan MinSilence { get; init; } = SilentMemberRule.MinSilence;

    /// <inheritdoc cref="OrdoClientOptions.UseSessions"/>
    public bool UseSessions { get; init; } = true;

    /// <summary>How long a new client waits to learn whether its other endpoints belong to another cluster.</summary>
    public TimeSpan ClusterIdCheckTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// How long disposal waits for the session to close. A session that stays open expires after a day.
    /// </summary>
    public TimeSpan CloseSessionTimeout { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the IP addresses of a host.</summary>
    public Func<string, CancellationToken, Task<IPAddress[]>> ResolveHost { get; init; } = HostResolver.ResolveAsync;

    private readonly long _createdAt = Clock.GetTimestamp();
    private readonly long _realCreatedAt = ClientClock.WithoutPauses(Clock).GetTimestamp();

    /// <summary>
    /// The time since these settings were created. It serves as the monotonic clock for backoffs and deadlines.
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
            .. ValidateCredentialSources(options),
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

    public static ClientSettings FromOptions(
        OrdoClientOptions options,
        TimeProvider clock,
        Random random,
        ILogger? logger = null
    )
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
            Token = options.HasToken ? new BearerTokenSource(options, clock, logger ?? NullLogger.Instance) : null,
            AllowInsecureToken = options.AllowInsecureToken,
            UseSessions = options.UseSessions,
            TrustPolicy = LoadTrustPolicy(options),
            OwnsCertificate = options.ClientCertificate is null,
            ClientCertificate = string.IsNullOrEmpty(options.Certificate)
                ? options.ClientCertificate
                : PemCertificate.Load(options.Certificate, options.CertificateKey),
        };
    }

    /// <summary>Whether an error may only mean that the token was replaced during a call or stream.</summary>
    public bool MayNeedNewToken(OrdoErrorCode? code) =>
        code == OrdoErrorCode.Unauthenticated && Token is { CanChange: true };

    private static X509ChainPolicy? LoadTrustPolicy(OrdoClientOptions options) =>
        options switch
        {
            { TrustedCertificates: { } certificates } => PemCertificate.CreateTrustPolicy(certificates),
            { CaCertificate: { Length: > 0 } path } => PemCertificate.LoadTrustPolicy(path),
            _ => null,
        };

    private static string[] ValidateCredentialSources(OrdoClientOptions options) =>
        options switch
        {
            { Token.Length: > 0, TokenProvider: not null } => ["Token and TokenProvider are both set. Remove one."],
            { TokenFile.Length: > 0 } and ({ Token.Length: > 0 } or { TokenProvider: not null }) =>
            [
                "TokenFile is set together with Token or TokenProvider. Remove one.",
            ],
            { TokenFile: { Length: > 0 } path } when BearerTokenSource.ReadFile(path) is null =>
            [
                $"TokenFile is '{path}', which is not a readable file with one line of ASCII characters.",
            ],
            { Certificate.Length: > 0, ClientCertificate: not null } =>
            [
                "Certificate and ClientCertificate are both set. Remove one.",
            ],
            { CaCertificate.Length: > 0, TrustedCertificates: not null } =>
            [
                "CaCertificate and TrustedCertificates are both set. Remove one.",
            ],
            { ClientCertificate.HasPrivateKey: false } =>
            [
                "ClientCertificate has no private key. Load it with its key.",
            ],
            { TrustedCertificates.Count: 0 } => ["TrustedCertificates is empty. Add a CA, or use null."],
            _ => [],
        };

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
