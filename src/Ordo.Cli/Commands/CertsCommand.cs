using System.CommandLine;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Ordo.CommandLine;

namespace Ordo.Cli.Commands;

/// <summary>
/// <c>ordo certs dev</c>: an authority of one's own and certificates of it, to try TLS or for a closed network.
/// </summary>
internal static class CertsCommand
{
    private const string ForServers = "1.3.6.1.5.5.7.3.1"; // RFC 5280, §4.2.1.12.
    private const string ForClients = "1.3.6.1.5.5.7.3.2";
    private const int AuthorityDays = 3650;
    private const int CertificateDays = 397; // What browsers take at most.

    public static Verb Create() =>
        new("certs", "Makes certificates for TLS.", "ordo certs dev --host 10.0.0.1") { CreateDev() };

    private static Verb CreateDev()
    {
        var directory = new Option<string>("--out")
        {
            Description = "Where the files go. An authority that is there goes on.",
            HelpName = "DIR",
            DefaultValueFactory = _ => "./ordo-certs",
        };
        var hosts = new Option<string[]>("--host")
        {
            Description = "A name or an address of the member, besides localhost; may be given several times.",
            HelpName = "NAME",
            AllowMultipleArgumentsPerToken = true,
        };
        var name = new Option<string>("--name")
        {
            Description = "What the files of a member's certificate are called.",
            HelpName = "NAME",
            DefaultValueFactory = _ => "member",
        };
        var user = new Option<string?>("--user")
        {
            Description = "A certificate for this user of the cluster instead, with which nobody can pose as a member.",
            HelpName = "USER",
        };
        var verb = new Verb(
            "dev",
            "Makes a local authority, and a certificate of it that members and clients can show.",
            "ordo certs dev --host ordo1.example --host 10.0.0.1",
            "ordo certs dev --user shop"
        )
        {
            directory,
            hosts,
            name,
            user,
        };
        verb.SetAction(parsed =>
        {
            var (into, called) = (
                Path.GetFullPath(parsed.GetRequiredValue(directory)),
                parsed.GetValue(user) ?? parsed.GetRequiredValue(name)
            );
            if (called.Length == 0 || called == "authority" || called.AsSpan().IndexOfAnyExcept(Allowed) >= 0)
            {
                throw new CommandException(
                    $"The name must be letters, digits, '.', '_' and '-', and not 'authority', which another file is called; it is '{called}'.",
                    CommandException.Usage
                );
            }

            if (
                parsed.GetValue(hosts)?.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is
                { } wrong
            )
            {
                throw new CommandException(
                    $"--host must be a name or an address, without a port, not '{wrong}'.",
                    CommandException.Usage
                );
            }

            try
            {
                Directory.CreateDirectory(into);
                using var authority = AuthorityIn(into);
                Certify(
                    authority,
                    into,
                    called,
                    parsed.GetValue(user) is null ? ["localhost", "127.0.0.1", .. parsed.GetValue(hosts) ?? []] : []
                );
            }
            catch (Exception failure)
                when (failure is IOException or UnauthorizedAccessException or CryptographicException)
            {
                throw new CommandException(
                    $"No certificate was made: {failure.Message.ReplaceLineEndings(" ").TrimEnd('.')}."
                );
            }

            var certificate = Path.Combine(into, called);
            Console.Out.WriteLine($"made {certificate}.pem and {certificate}.key, of the authority in {into}");
            if (parsed.GetValue(user) is not null)
            {
                Console.Out.WriteLine(
                    $"for the verbs: export ORDO_CERTIFICATE={certificate}.pem ORDO_CERTIFICATE_KEY={certificate}.key SSL_CERT_FILE={Path.Combine(into, "authority.pem")}"
                );
                return;
            }

            Console.Out.WriteLine("for a member, in its ordo.json:");
            Console.Out.WriteLine(
                $$"""  "tls": { "certificate": "{{certificate}}.pem", "key": "{{certificate}}.key", "authority": "{{Path.Combine(into, "authority.pem")}}" }"""
            );
            Console.Out.WriteLine($"for the verbs: export SSL_CERT_FILE={Path.Combine(into, "authority.pem")}");
        });
        return verb;
    }

    private static readonly System.Buffers.SearchValues<char> Allowed = System.Buffers.SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
    );

    private static X509Certificate2 AuthorityIn(string directory)
    {
        var (certificate, key) = (Path.Combine(directory, "authority.pem"), Path.Combine(directory, "authority.key"));
        if (File.Exists(certificate) && File.Exists(key))
        {
            return X509Certificate2.CreateFromPemFile(certificate, key);
        }

        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Ordo development authority", pair, HashAlgorithmName.SHA256);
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
        var authority = request.CreateSelfSigned(
            DateTimeOffset.UtcNow.AddHours(-1),
            DateTimeOffset.UtcNow.AddDays(AuthorityDays)
        );
        Write(key, pair.ExportPkcs8PrivateKeyPem(), isSecret: true);
        Write(certificate, authority.ExportCertificatePem(), isSecret: false);
        return authority;
    }

    /// <param name="hosts">Of a member; none for a user.</param>
    private static void Certify(X509Certificate2 authority, string directory, string name, IReadOnlyList<string> hosts)
    {
        using var pair = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", pair, HashAlgorithmName.SHA256);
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
                [new Oid(ForClients), .. hosts.Count > 0 ? [new Oid(ForServers)] : Array.Empty<Oid>()],
                critical: false
            )
        );
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
                authority,
                includeKeyIdentifier: true,
                includeIssuerAndSerial: false
            )
        );
        var (until, last) = (DateTimeOffset.UtcNow.AddDays(CertificateDays), new DateTimeOffset(authority.NotAfter));
        using var certificate = request.Create(
            authority,
            hosts.Count > 0 ? DateTimeOffset.UtcNow.AddHours(-1) : WaitForNextSecond(),
            until < last ? until : last,
            RandomNumberGenerator.GetBytes(16)
        );
        Write(Path.Combine(directory, $"{name}.key"), pair.ExportPkcs8PrivateKeyPem(), isSecret: true);
        Write(Path.Combine(directory, $"{name}.pem"), certificate.ExportCertificatePem(), isSecret: false);
    }

    /// <summary>Returns the start of validity for a user's certificate, once that time has come.</summary>
    /// <remarks>
    /// A cluster rejects a certificate that was already valid when its user name was last revoked. It must therefore
    /// not be backdated, and X.509 times have whole seconds.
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

    /// <summary>Writes a file whole; a member that reads it again never sees half of it.</summary>
    private static void Write(string path, string pem, bool isSecret)
    {
        var fresh = path + ".new";
        File.Delete(fresh);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = isSecret
                ? UnixFileMode.UserRead | UnixFileMode.UserWrite
                : UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;
        }

        using (var file = new StreamWriter(fresh, options))
        {
            file.WriteLine(pem);
        }

        File.Move(fresh, path, overwrite: true);
    }
}
