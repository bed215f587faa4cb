using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Ordo.Cli.Files;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Certificates;

/// <summary>The private CA of one cluster, which is stored in a directory. It is created on first use.</summary>
internal sealed class CertificateAuthority(string directory)
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1"; // RFC 5280, §4.2.1.12.
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";
    private const int CaValidityDays = 30 * 365; // Replacing a CA affects every client.
    private const int CertificateValidityDays = 397; // The maximum that browsers accept.

    public string CertificatePath => Path.Combine(directory, "ca.pem");

    public string KeyPath => Path.Combine(directory, "ca.key");

    /// <summary>Writes a new key and its certificate to BASEPATH.key and BASEPATH.pem.</summary>
    public void IssueForMember(string basePath, string name, IEnumerable<string> hosts) =>
        Issue(basePath, name, ["localhost", "127.0.0.1", .. hosts]);

    /// <inheritdoc cref="IssueForMember"/>
    public void IssueForUser(string basePath, string name) => Issue(basePath, name, hosts: []);

    private void Issue(string basePath, string name, IReadOnlyList<string> hosts)
    {
        try
        {
            Directory.CreateDirectory(directory);
            using var ca = LoadOrCreateCa();
            IssueCertificate(ca, basePath, name, hosts);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new CommandException(
                $"No certificate was created: {failure.Message.ReplaceLineEndings(" ").TrimEnd('.')}."
            );
        }
    }

    private X509Certificate2 LoadOrCreateCa()
    {
        var (certificate, key) = (CertificatePath, KeyPath);
        if (File.Exists(certificate) && File.Exists(key))
        {
            return X509Certificate2.CreateFromPemFile(certificate, key);
        }

        // Only one of the two CA files exists, for example because the operator stores the key elsewhere. Fail instead
        // of creating a new CA, which would overwrite the CA that the members trust.
        if (File.Exists(certificate) || File.Exists(key))
        {
            var missing = File.Exists(key) ? certificate : key;
            throw new CommandException(
                $"The existing CA cannot be used, because '{missing}' is missing. "
                    + "Restore that file, or create a new CA in another directory with --out."
            );
        }

        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Ordo CA", keyPair, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: true,
                hasPathLengthConstraint: true,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true)
        );
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var ca = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(CaValidityDays)
        );
        Save(Path.Combine(directory, "ca"), ca, keyPair);
        return ca;
    }

    private static void IssueCertificate(X509Certificate2 ca, string basePath, string name, IReadOnlyList<string> hosts)
    {
        using var keyPair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", keyPair, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts.Distinct())
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        if (hosts.Count > 0)
        {
            request.CertificateExtensions.Add(names.Build());
        }

        request.CertificateExtensions.Add(
            new X509BasicConstraintsExtension(
                certificateAuthority: false,
                hasPathLengthConstraint: false,
                pathLengthConstraint: 0,
                critical: true
            )
        );
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(
                [new Oid(ClientAuthOid), .. hosts.Count > 0 ? [new Oid(ServerAuthOid)] : Array.Empty<Oid>()],
                critical: false
            )
        );
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                ca,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        var (notAfter, caNotAfter) = (
            DateTimeOffset.UtcNow.AddDays(CertificateValidityDays),
            new DateTimeOffset(ca.NotAfter)
        );
        using var certificate = request.Create(
            ca,
            hosts.Count > 0 ? DateTimeOffset.UtcNow.AddHours(-1) : WaitForNextSecond(),
            notAfter < caNotAfter ? notAfter : caNotAfter,
            RandomNumberGenerator.GetBytes(16)
        );
        Save(basePath, certificate, keyPair);
    }

    /// <summary>
    /// Waits until the next whole second, and returns it as the start of validity for a user's certificate.
    /// </summary>
    /// <remarks>
    /// If a user was deleted and later created again, the cluster rejects certificates whose validity began before the
    /// deletion. A new certificate must therefore not be backdated. X.509 stores only whole seconds, so the time is
    /// rounded up.
    /// </remarks>
    private static DateTimeOffset WaitForNextSecond()
    {
        var next = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 1);
        while (DateTimeOffset.UtcNow < next)
        {
            Thread.Sleep(20);
        }

        return next;
    }

    /// <summary>
    /// Writes a certificate and its key. Both are on disk before either replaces an old file, so that a full disk does
    /// not leave a new key beside an old certificate.
    /// </summary>
    private static void Save(string basePath, X509Certificate2 certificate, ECDsa key)
    {
        using var keyFile = new PendingFile($"{basePath}.key", isSecret: true);
        using var certificateFile = new PendingFile($"{basePath}.pem", isSecret: false);
        keyFile.Stream.Write(Encoding.ASCII.GetBytes($"{key.ExportPkcs8PrivateKeyPem()}\n"));
        certificateFile.Stream.Write(Encoding.ASCII.GetBytes($"{certificate.ExportCertificatePem()}\n"));
        certificateFile.Stream.FlushToDisk();
        keyFile.Commit();
        certificateFile.Commit();
    }
}
