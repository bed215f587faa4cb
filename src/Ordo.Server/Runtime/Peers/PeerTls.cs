using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.Server.Runtime;

/// <summary>A member's own certificate, and the CAs that it trusts.</summary>
/// <param name="CaCertificates">The root certificates of the cluster's CA. Empty if peer TLS is disabled.</param>
internal sealed record MemberCertificates(
    SslStreamCertificateContext OwnCertificate,
    X509Certificate2Collection CaCertificates
)
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1"; // Defined in RFC 5280, §4.2.1.12.

    public DateTimeOffset OwnCertificateExpiresAt => new(OwnCertificate.TargetCertificate.NotAfter);

    /// <summary>Creates the TLS options for inbound connections.</summary>
    /// <param name="requireMember">
    /// Whether the client must present a member certificate. If false, it may present any certificate from the
    /// cluster's CA, or none.
    /// </param>
    /// <param name="onRejected">Receives the reason why a client is not accepted.</param>
    public SslServerAuthenticationOptions CreateTlsServerOptions(
        bool requireMember,
        Action<string>? onRejected = null
    ) =>
        new()
        {
            ServerCertificateContext = OwnCertificate,
            ClientCertificateRequired = CaCertificates.Count > 0,
            CertificateChainPolicy = CaCertificates.Count > 0 ? CreateChainPolicy() : null,
            RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
            {
                if (certificate is null)
                {
                    if (requireMember)
                    {
                        onRejected?.Invoke("The client has sent no certificate, but this port is only for members.");
                    }

                    return !requireMember;
                }

                var isAccepted =
                    errors == SslPolicyErrors.None
                    && (!requireMember || HasServerAuthUsage((X509Certificate2)certificate));
                if (!isAccepted)
                {
                    onRejected?.Invoke(
                        $"The certificate for '{certificate.Subject}' is expired, untrusted or for another purpose."
                    );
                }

                return isAccepted;
            },
        };

    /// <summary>
    /// Returns whether a certificate allows server authentication. User certificates come from the same CA but allow
    /// only client authentication, so this check prevents users from impersonating members.
    /// </summary>
    private static bool HasServerAuthUsage(X509Certificate2 certificate) =>
        certificate
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == ServerAuthOid));

    internal X509ChainPolicy CreateChainPolicy()
    {
        var policy = PemCertificate.CreateTrustPolicy(CaCertificates);
        policy.DisableCertificateDownloads = true;
        return policy;
    }
}

/// <summary>The client side of TLS between members.</summary>
internal static class PeerTls
{
    /// <summary>Performs a mutual TLS handshake. A failure closes the stream.</summary>
    /// <exception cref="IOException">The peer's certificate is invalid. The message gives the reason.</exception>
    /// <exception cref="AuthenticationException">The peer does not accept TLS.</exception>
    public static async Task<SslStream> AuthenticateAsClientAsync(
        Stream stream,
        string host,
        MemberCertificates certificates,
        CancellationToken stop
    )
    {
        string? validationError = null;
        var sslStream = new SslStream(stream);
        try
        {
            await sslStream.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = host,
                    ClientCertificateContext = certificates.OwnCertificate,
                    CertificateChainPolicy = certificates.CreateChainPolicy(),
                    RemoteCertificateValidationCallback = (_, _, chain, errors) =>
                        (validationError = ValidateServerCertificate(host, chain, errors)) is null,
                },
                stop
            );
            return sslStream;
        }
        catch (Exception failure)
        {
            await sslStream.DisposeAsync();
            if (validationError is not null)
            {
                throw new IOException(validationError, failure);
            }

            throw;
        }
    }

    /// <summary>Returns why the peer's certificate is invalid, or null if it is valid.</summary>
    private static string? ValidateServerCertificate(string host, X509Chain? chain, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None ? null
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable) ? "it presented no certificate."
        : chain?.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotTimeValid)) == true
            ? "its certificate has expired, or is not valid yet."
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            ? "its certificate was not issued by this cluster's CA (tls:ca)."
        : $"its certificate is not valid for the host name {host}.";
}
