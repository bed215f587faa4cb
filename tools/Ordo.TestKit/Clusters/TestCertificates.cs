using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.TestKit;

/// <summary>Creates certificate authorities and the certificates that they sign.</summary>
public static class TestCertificates
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    /// <summary>Creates a CA that is valid for two years in both directions, which allows for shifted clocks.</summary>
    public static X509Certificate2 CreateCa(string name = "Test CA")
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(2));
    }

    /// <summary>Issues a certificate that contains a new private key.</summary>
    /// <param name="ca">The issuer.</param>
    /// <param name="name">The common name.</param>
    /// <param name="host">The IP address or DNS name for which the certificate is valid, if any.</param>
    /// <param name="usages">The extended key usages. Without any, the certificate is not restricted.</param>
    /// <param name="notAfter">The expiry. The default is that of the CA.</param>
    public static X509Certificate2 Issue(
        X509Certificate2 ca,
        string name,
        string? host,
        string[] usages,
        DateTimeOffset? notAfter = null
    )
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        if (host is not null)
        {
            request.CertificateExtensions.Add(CreateAlternativeName(host));
        }

        if (usages.Length > 0)
        {
            OidCollection oids = [.. usages.Select(usage => new Oid(usage))];
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(oids, critical: false));
        }

        using var certificate = request.Create(
            ca,
            new DateTimeOffset(ca.NotBefore),
            notAfter ?? new DateTimeOffset(ca.NotAfter),
            RandomNumberGenerator.GetBytes(12)
        );
        return certificate.CopyWithPrivateKey(key);
    }

    /// <summary>Issues a certificate that a member can use both as a server and as a client.</summary>
    public static X509Certificate2 IssueForMember(X509Certificate2 ca, string name, string host = "127.0.0.1") =>
        Issue(ca, name, host, [ServerUsage, ClientUsage]);

    public static string ExportPrivateKeyPem(X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        return key.ExportPkcs8PrivateKeyPem();
    }

    private static X509Extension CreateAlternativeName(string host)
    {
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
        {
            names.AddIpAddress(address);
        }
        else
        {
            names.AddDnsName(host);
        }

        return names.Build();
    }
}
