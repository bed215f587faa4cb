using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Ordo.Protocol;

/// <summary>Loads a certificate and its private key from PEM in a form that TLS can use on every platform.</summary>
/// <remarks>
/// A key that is loaded from PEM exists only in the memory of this process. Windows performs TLS handshakes in another
/// process, which cannot use such a key. Importing the certificate again from PKCS#12 stores the key where Windows
/// finds it, until the certificate is disposed. The import runs on every platform, so that tests on Linux cover this
/// code too.
/// </remarks>
internal static class PemCertificate
{
    /// <summary>Loads the first certificate of a PEM text, with its private key.</summary>
    /// <exception cref="CryptographicException">The certificate or the key is not valid PEM.</exception>
    /// <exception cref="ArgumentException">The key does not belong to the certificate.</exception>
    public static X509Certificate2 Parse(string certificatePem, string keyPem)
    {
        using var ephemeral = X509Certificate2.CreateFromPem(certificatePem, keyPem);
        var pkcs12 = ephemeral.Export(X509ContentType.Pkcs12);
        try
        {
            return X509CertificateLoader.LoadPkcs12(pkcs12, password: null);
        }
        finally
        {
            CryptographicOperations.ZeroMemory(pkcs12);
        }
    }

    /// <summary>Returns a policy that trusts only the CA certificates in a PEM file.</summary>
    /// <exception cref="CryptographicException">The file contains no valid certificate.</exception>
    public static X509ChainPolicy LoadTrustPolicy(string path)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(path);
        return certificates.Count > 0
            ? CreateTrustPolicy(certificates)
            : throw new CryptographicException("The file contains no PEM certificate.");
    }

    /// <summary>Returns a policy that trusts only these CA certificates.</summary>
    public static X509ChainPolicy CreateTrustPolicy(X509Certificate2Collection certificates)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.AddRange(certificates);
        return policy;
    }

    /// <summary>Reads the files and calls <see cref="Parse"/>.</summary>
    /// <param name="certificatePath">The file with the certificate.</param>
    /// <param name="keyPath">The file with the key. Null or empty if the key is in the certificate's file.</param>
    public static X509Certificate2 Load(string certificatePath, string? keyPath) =>
        Parse(
            File.ReadAllText(certificatePath),
            File.ReadAllText(string.IsNullOrEmpty(keyPath) ? certificatePath : keyPath)
        );
}
