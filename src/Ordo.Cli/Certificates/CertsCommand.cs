using System.CommandLine;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.Cli.Files;
using Ordo.CommandLine;
using Ordo.Storage;

namespace Ordo.Cli.Certificates;

/// <summary><c>ordo certs dev</c>: creates a CA and certificates, for trying TLS or for a private network.</summary>
internal static class CertsCommand
{
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1"; // RFC 5280, §4.2.1.12.
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";
    private const int CaValidityDays = 3650;
    private const int CertificateValidityDays = 397; // The maximum that browsers accept.

    public static CliCommand Create() =>
        new("certs", "Creates TLS certificates.", "ordo certs dev --host 10.0.0.1") { CreateDevCertificateCommand() };

    private static CliCommand CreateDevCertificateCommand()
    {
        var directory = new Option<string>("--out")
        {
            Description = "The output directory. If it contains a CA, that CA is reused.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "./ordo-certs",
        };
        var hosts = new Option<string[]>("--host")
        {
            Description =
                "A host name or IP address of the member to include in its certificate. The certificate "
                + "always includes localhost. Can be repeated.",
            HelpName = "NAME",
            AllowMultipleArgumentsPerToken = true,
        };
        var name = new Option<string>("--name")
        {
            Description = "The base name of the member's certificate and key files.",
            HelpName = "NAME",
            DefaultValueFactory = _ => "member",
        };
        var user = new Option<string?>("--user")
        {
            Description =
                "Create a client certificate for this user instead of a member certificate. A client "
                + "certificate cannot authenticate a member.",
            HelpName = "USER",
        };
        var command = new CliCommand(
            "dev",
            "Creates a local CA, and issues a certificate for a member or a user.",
            "ordo certs dev --host ordo1.example --host 10.0.0.1",
            "ordo certs dev --user shop"
        )
        {
            directory,
            hosts,
            name,
            user,
        };
        command.SetAction(parsed =>
        {
            var (outputDirectory, subjectName) = (
                Path.GetFullPath(parsed.GetRequiredValue(directory)),
                parsed.GetValue(user) ?? parsed.GetRequiredValue(name)
            );
            if (
                subjectName.Length == 0
                || subjectName == "ca"
                || subjectName.AsSpan().IndexOfAnyExcept(AllowedNameChars) >= 0
            )
            {
                throw CommandException.Usage(
                    $"Invalid name '{subjectName}'. Use letters, digits, '.', '_' and '-'. The name 'ca' is reserved."
                );
            }

            if (
                parsed.GetValue(hosts)?.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is
                { } invalidHost
            )
            {
                throw CommandException.Usage(
                    $"--host must be a name or an address, without a port, not '{invalidHost}'."
                );
            }

            try
            {
                Directory.CreateDirectory(outputDirectory);
                using var ca = LoadOrCreateCa(outputDirectory);
                IssueCertificate(
                    ca,
                    outputDirectory,
                    subjectName,
                    parsed.GetValue(user) is null ? ["localhost", "127.0.0.1", .. parsed.GetValue(hosts) ?? []] : []
                );
            }
            catch (Exception failure)
                when (failure is IOException or UnauthorizedAccessException or CryptographicException)
            {
                throw new CommandException(
                    $"No certificate was created: {failure.Message.ReplaceLineEndings(" ").TrimEnd('.')}."
                );
            }

            var certificate = Path.Combine(outputDirectory, subjectName);
            if (parsed.WantsJson)
            {
                JsonOutput.Print(
                    new JsonObject
                    {
                        ["certificate"] = $"{certificate}.pem",
                        ["key"] = $"{certificate}.key",
                        ["ca"] = Path.Combine(outputDirectory, "ca.pem"),
                    }
                );
                return;
            }

            Console.Out.WriteLine(
                $"created {certificate}.pem and {certificate}.key, signed by the CA in {outputDirectory}"
            );
            if (parsed.GetValue(user) is not null)
            {
                Console.Out.WriteLine(
                    $"for the CLI: export ORDO_CERTIFICATE={certificate}.pem ORDO_CERTIFICATE_KEY={certificate}.key "
                        + $"ORDO_CA={Path.Combine(outputDirectory, "ca.pem")}"
                );
                return;
            }

            Console.Out.WriteLine("to use the certificate for a member, add this to the member's ordo.json:");
            Console.Out.WriteLine(
                $$"""  "tls": { "certificate": "{{certificate}}.pem", "key": "{{certificate}}.key","""
                    + $$""" "ca": "{{Path.Combine(outputDirectory, "ca.pem")}}" }"""
            );
            Console.Out.WriteLine($"for the CLI: export ORDO_CA={Path.Combine(outputDirectory, "ca.pem")}");
        });
        return command;
    }

    private static readonly System.Buffers.SearchValues<char> AllowedNameChars = System.Buffers.SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
    );

    private static X509Certificate2 LoadOrCreateCa(string directory)
    {
        var (certificate, key) = (Path.Combine(directory, "ca.pem"), Path.Combine(directory, "ca.key"));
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
        var request = new CertificateRequest("CN=Ordo development CA", keyPair, HashAlgorithmName.SHA256);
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

    /// <param name="hosts">The names and addresses of a member. The list is empty for a user.</param>
    private static void IssueCertificate(
        X509Certificate2 ca,
        string directory,
        string name,
        IReadOnlyList<string> hosts
    )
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
        Save(Path.Combine(directory, name), certificate, keyPair);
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
