using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.FaultInjector;

/// <summary>Two CAs that take turns to sign the hosts' certificates. Clients always trust both.</summary>
/// <remarks>Unlike those of <c>ordo certs create</c>, the certificates stay valid when a clock jumps back.</remarks>
internal sealed class Certificates
{
    private X509Certificate2 _current = TestCertificates.CreateCa("CA 1");
    private X509Certificate2 _other = TestCertificates.CreateCa("CA 2");

    public Certificates() => File.WriteAllText(ClientCaPath, BothCasPem);

    public string ClientCaPath { get; } = Path.Combine(Sandbox.ScratchDirectory, "ca.pem");

    private string BothCasPem => $"{_current.ExportCertificatePem()}\n{_other.ExportCertificatePem()}";

    public void SwitchCa() => (_current, _other) = (_other, _current);

    public void TrustBothCas(Host host) => host.WriteFile("ca.pem", BothCasPem);

    public void TrustOnlyCurrentCa(Host host) => host.WriteFile("ca.pem", _current.ExportCertificatePem());

    /// <summary>Gives a host a new key and certificate. They share a file, so that they change together.</summary>
    public void Issue(Host host)
    {
        using var certificate = TestCertificates.IssueForMember(_current, host.Name, host.Address);
        var key = TestCertificates.ExportPrivateKeyPem(certificate);
        host.WriteFile("host.pem", $"{certificate.ExportCertificatePem()}\n{key}\n");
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
}
