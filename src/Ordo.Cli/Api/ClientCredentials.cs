using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Shared;

namespace Ordo.Cli.Api;

/// <summary>
/// What tells a cluster who calls: verbs take it from the environment, where no list of processes shows it.
/// </summary>
internal static class ClientCredentials
{
    private const string TokenVariable = "ORDO_TOKEN";
    private const string CertificatePathVariable = "ORDO_CERTIFICATE";
    private const string CertificateKeyPathVariable = "ORDO_CERTIFICATE_KEY";

    private static readonly Lazy<X509Certificate2?> ClientCertificate = new(LoadCertificate);

    public static string? BearerToken => Environment.GetEnvironmentVariable(TokenVariable)?.Trim();

    /// <exception cref="CommandException">There is no certificate with its key where the environment says.</exception>
    public static X509Certificate2Collection? GetCertificates() =>
        ClientCertificate.Value is { } loaded ? [loaded] : null;

    private static X509Certificate2? LoadCertificate()
    {
        if (Environment.GetEnvironmentVariable(CertificatePathVariable) is not { Length: > 0 } path)
        {
            return null;
        }

        try
        {
            var certificate = PemCertificate.Load(path, Environment.GetEnvironmentVariable(CertificateKeyPathVariable));

            // Windows keeps the private key in a file until the certificate is disposed.
            AppDomain.CurrentDomain.ProcessExit += (_, _) => certificate.Dispose();
            return certificate;
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw new CommandException(
                $"{CertificatePathVariable} is '{path}'; it and {CertificateKeyPathVariable} must name a certificate in PEM and its key: {failure.Message}",
                CommandException.UsageExitCode
            );
        }
    }

    /// <summary>The options of a client library that calls for a verb.</summary>
    public static OrdoClientOptions CreateOrdoClientOptions(IEnumerable<string> endpoints) =>
        new()
        {
            Endpoints = [.. endpoints],
            Token = BearerToken,
            Certificate = Environment.GetEnvironmentVariable(CertificatePathVariable),
            CertificateKey = Environment.GetEnvironmentVariable(CertificateKeyPathVariable),
        };
}
