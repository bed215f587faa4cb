using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Ordo.Node.Hosting;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>The certificates of a member, read at the start, and again when their files have changed.</summary>
internal sealed partial class ServerCertificate
{
    private readonly TlsFiles _files;
    private readonly ILogger _log;
    private readonly Lock _lock = new();
    private string _loadedVersion;
    private string? _failedVersion;
    private MemberCertificates _current;

    private ServerCertificate(TlsFiles files, ILogger log, DateTimeOffset now)
    {
        (_files, _log) = (files, log);
        _current = Read(files, now);
        _loadedVersion = ChangeOf(files);
    }

    /// <summary>Whether members speak TLS to each other.</summary>
    public bool HasAuthority => _files.Authority.Length > 0;

    /// <summary>
    /// The certificates for a new connection. If changed files cannot be loaded, the old certificates stay in use, the
    /// error is logged once, and every new connection tries again, because the cause may be temporary.
    /// </summary>
    public MemberCertificates Current
    {
        get
        {
            lock (_lock)
            {
                var version = ""; // Stays empty if the files cannot even be examined.
                try
                {
                    version = ChangeOf(_files);
                    if (version != _loadedVersion)
                    {
                        _current = Read(_files, DateTimeOffset.UtcNow);
                        (_loadedVersion, _failedVersion) = (version, null);
                        LogRenewed(_files.Certificate);
                    }
                }
                catch (Exception failure)
                    when (failure
                            is ServerStartException
                                or IOException
                                or UnauthorizedAccessException
                                or CryptographicException
                    )
                {
                    if (version != _failedVersion)
                    {
                        _failedVersion = version;
                        LogNotRenewed(failure.Message);
                    }
                }

                return _current;
            }
        }
    }

    /// <summary>Reads and checks the files; null when there are none, which is no TLS.</summary>
    public static ServerCertificate? Load(TlsFiles files, ILoggerFactory loggers) =>
        files.Certificate.Length == 0
            ? null
            : new(files, loggers.CreateLogger<ServerCertificate>(), DateTimeOffset.UtcNow);

    /// <summary>For Kestrel, which asks for each connection.</summary>
    /// <param name="ofMembers">Whether only members may connect.</param>
    public TlsHandshakeCallbackOptions ToOptions(bool ofMembers = false) =>
        new() { OnConnection = _ => ValueTask.FromResult(Current.ForServer(fromMember: ofMembers)) };

    private static MemberCertificates Read(TlsFiles files, DateTimeOffset now)
    {
        var certificates = Read(Settings.TlsCertificate, files.Certificate);
        var key = Read(Settings.TlsKey, files.Key);
        var chain = CertificatesOf(Settings.TlsCertificate, files.Certificate, certificates);
        ExpectSupportedKeyType(chain[0], files);
        X509Certificate2? own = null;
        var fault = key.Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "no private key without a password"
            : $"no private key in PEM that belongs to {Settings.TlsCertificate.Key}, '{files.Certificate}'";
        Parse(Settings.TlsKey, files.Key, fault, () => own = X509Certificate2.CreateFromPem(certificates, key));
        chain.RemoveAt(0);
        ExpectValid(own!, files, now);
        return new MemberCertificates(
            SslStreamCertificateContext.Create(own!, chain, offline: true),
            files.Authority.Length == 0
                ? []
                : CertificatesOf(Settings.TlsAuthority, files.Authority, Read(Settings.TlsAuthority, files.Authority))
        );
    }

    private static X509Certificate2Collection CertificatesOf(Setting setting, string path, string pem)
    {
        var certificates = new X509Certificate2Collection();
        Parse(setting, path, "no certificate in PEM", () => certificates.ImportFromPem(pem));
        return certificates.Count > 0 ? certificates : throw Wrong(setting, path, "it holds no certificate in PEM.");
    }

    /// <summary>
    /// When the files were written, where links lead to them: a secret that is mounted changes by its link.
    /// </summary>
    private static string ChangeOf(TlsFiles files) =>
        string.Join(
            ' ',
            new[] { files.Certificate, files.Key, files.Authority }
                .Where(path => path.Length > 0)
                .Select(path =>
                    File.GetLastWriteTimeUtc(
                        File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path
                    ).Ticks
                )
        );

    /// <summary>.NET cannot use Ed25519 or Ed448 keys for TLS, and reports them as if the key did not match.</summary>
    private static void ExpectSupportedKeyType(X509Certificate2 leaf, TlsFiles files)
    {
        const string ed25519 = "1.3.101.112"; // RFC 8410, section 3.
        const string ed448 = "1.3.101.113";
        if (leaf.GetKeyAlgorithm() is ed25519 or ed448)
        {
            throw Wrong(
                Settings.TlsCertificate,
                files.Certificate,
                "Ed25519 and Ed448 keys are not supported. Use a certificate with an RSA or ECDSA key."
            );
        }
    }

    private static void ExpectValid(X509Certificate2 leaf, TlsFiles files, DateTimeOffset now)
    {
        var (from, until) = (new DateTimeOffset(leaf.NotBefore), new DateTimeOffset(leaf.NotAfter));
        if (now < from || now >= until)
        {
            throw Wrong(
                Settings.TlsCertificate,
                files.Certificate,
                $"it is valid from {from:u} to {until:u}, and now is {now:u}."
            );
        }
    }

    private static string Read(Setting setting, string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Wrong(
                setting,
                path,
                failure is FileNotFoundException or DirectoryNotFoundException
                    ? "there is no such file."
                    : $"it cannot be read: {failure.Message}",
                failure
            );
        }
    }

    private static void Parse(Setting setting, string path, string fault, Action parse)
    {
        try
        {
            parse();
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw Wrong(setting, path, $"it holds {fault}.", failure);
        }
    }

    private static ServerStartException Wrong(Setting setting, string path, string what, Exception? cause = null) =>
        new($"{setting.Key} is '{path}': {what}", cause ?? new CryptographicException(what));

    [LoggerMessage(
        EventId = 1,
        Level = LogLevel.Information,
        Message = "{Certificate} has changed, and counts for new connections."
    )]
    private partial void LogRenewed(string certificate);

    [LoggerMessage(
        EventId = 2,
        Level = LogLevel.Error,
        Message = "The certificates have changed, and the old ones are used further: {Reason}"
    )]
    private partial void LogNotRenewed(string reason);
}
