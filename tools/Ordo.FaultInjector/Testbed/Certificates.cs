using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.FaultInjector;

/// <summary>Two CAs that take turns to sign the hosts' certificates. Clients always trust both.</summary>
/// <remarks>Unlike those of <c>ordo certs create</c>, the certificates stay valid when a clock jumps back.</remarks>
internal sealed class Certificates
{
    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ClientAuthentication = new("1.3.6.1.5.5.7.3.2");

    private X509Certificate2 _current = CreateCa("CA 1");
    private X509Certificate2 _other = CreateCa("CA 2");

    public Certificates() => File.WriteAllText(ClientCaPath, BothCasPem);

    public string ClientCaPath { get; } = Path.Combine(Sandbox.ScratchDirectory, "ca.pem");

    private string BothCasPem => $"{_current.ExportCertificatePem()}\n{_other.ExportCertificatePem()}";

    public void SwitchCa() => (_current, _other) = (_other, _current);

    public void TrustBothCas(Host host) => host.WriteFile("ca.pem", BothCasPem);

    public void TrustOnlyCurrentCa(Host host) => host.WriteFile("ca.pem", _current.ExportCertificatePem());

    /// <summary>Gives a host a new key and certificate. They share a file, so that they change together.</summary>
    public void Issue(Host host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host.Name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Parse(host.Address));
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([ServerAuthentication, ClientAuthentication], critical: false)
        );
        using var certificate = request.Create(
            _current,
            DateTimeOffset.UtcNow.AddYears(-1),
            DateTimeOffset.UtcNow.AddYears(1),
            RandomNumberGenerator.GetBytes(12)
        );
        host.WriteFile("host.pem", $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    public SslClientAuthenticationOptions CreateClientOptions(Host? target = null)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(ClientCaPath);
        return new SslClientAuthenticationOptions { TargetHost = target?.Address, CertificateChainPolicy = policy };
    }

    private static X509Certificate2 CreateCa(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(2));
    }
}
