using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.Server.Runtime;

/// <summary>What a member shows of itself, and whose certificates it believes.</summary>
/// <param name="CaCertificates">
/// The roots of the cluster's own authority; empty when members do not speak TLS to each other.
/// </param>
internal sealed record MemberCertificates(
    SslStreamCertificateContext OwnCertificate,
    X509Certificate2Collection CaCertificates
)
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1"; // RFC 5280, §4.2.1.12.

    /// <summary>When its own certificate is valid no more.</summary>
    public DateTimeOffset OwnCertificateExpiresAt => new(OwnCertificate.TargetCertificate.NotAfter);

    /// <summary>What the accepting side of a connection asks for.</summary>
    /// <param name="requireMember">
    /// Whether the other side must be a member; else it may show a certificate of the authority, or none.
    /// </param>
    public SslServerAuthenticationOptions CreateTlsServerOptions(bool requireMember) =>
        new()
        {
            ServerCertificateContext = OwnCertificate,
            ClientCertificateRequired = CaCertificates.Count > 0,
            CertificateChainPolicy = CaCertificates.Count > 0 ? CreateChainPolicy() : null,
            RemoteCertificateValidationCallback = (_, certificate, _, errors) =>
                certificate is null
                    ? !requireMember
                    : errors == SslPolicyErrors.None
                        && (!requireMember || HasServerAuthUsage((X509Certificate2)certificate)),
        };

    /// <summary>
    /// Whether it is a server's: those of users are for clients only, and must not let them pose as members.
    /// </summary>
    private static bool HasServerAuthUsage(X509Certificate2 certificate) =>
        certificate
            .Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .Any(extension => extension.EnhancedKeyUsages.Cast<Oid>().Any(usage => usage.Value == ServerAuthOid));

    internal X509ChainPolicy CreateChainPolicy()
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(CaCertificates);
        return policy;
    }
}

/// <summary>The side of a connection between members that dials, and so speaks first.</summary>
internal static class PeerTls
{
    /// <summary>Proves who is there, both ways.</summary>
    /// <exception cref="IOException">The other side shows a certificate that is of no use, and why.</exception>
    /// <exception cref="AuthenticationException">The other side speaks no TLS.</exception>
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

    /// <summary>Why a certificate is of no use, in one sentence; null when nothing is wrong with it.</summary>
    private static string? ValidateServerCertificate(string host, X509Chain? chain, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None ? null
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable) ? "it shows no certificate."
        : chain?.ChainStatus.Any(status => status.Status.HasFlag(X509ChainStatusFlags.NotTimeValid)) == true
            ? "its certificate has expired, or is not valid yet."
        : errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors)
            ? "its certificate is not of this cluster's authority (tls:ca)."
        : $"its certificate is for another name than {host}.";
}
