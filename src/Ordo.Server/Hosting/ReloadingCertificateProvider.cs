using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server;

/// <summary>Loads a member's certificates at startup, and reloads them when their files change.</summary>
internal sealed partial class ReloadingCertificateProvider
{
    /// <summary>
    /// How long to wait before retrying a failed reload. Without this delay, every TLS handshake would parse the files
    /// again.
    /// </summary>
    internal static readonly TimeSpan ReloadRetryInterval = TimeSpan.FromSeconds(1);

    private readonly TlsFilePaths _filePaths;
    private readonly ILogger _log;
    private readonly TimeProvider _clock;
    private readonly Lock _lock = new();
    private string _loadedFileTimestampsKey;
    private string? _failedFileTimestampsKey;
    private long _reloadFailedAt;
    private MemberCertificates _currentCertificates;

    private ReloadingCertificateProvider(TlsFilePaths files, ILogger log, TimeProvider clock)
    {
        (_filePaths, _log, _clock) = (files, log, clock);

        // Read the timestamps first, so that a change during loading causes a reload.
        _loadedFileTimestampsKey = GetFileTimestampsKey(files);
        _currentCertificates = LoadCertificates(files, clock.GetUtcNow());
    }

    /// <summary>Whether a CA is configured, which enables TLS between members.</summary>
    public bool HasCa => _filePaths.CaPath.Length > 0;

    /// <summary>
    /// The certificates for a new connection. If changed files cannot be loaded, the old certificates stay in use and
    /// the error is logged once. The cause may be temporary, so the reload is repeated after
    /// <see cref="ReloadRetryInterval"/>, or as soon as the files change again.
    /// </summary>
    public MemberCertificates Current
    {
        get
        {
            lock (_lock)
            {
                var version = GetFileTimestampsKey(_filePaths);
                var failedRecently =
                    version == _failedFileTimestampsKey && _clock.GetElapsedTime(_reloadFailedAt) < ReloadRetryInterval;
                if (version != _loadedFileTimestampsKey && !failedRecently)
                {
                    Reload(version);
                }

                return _currentCertificates;
            }
        }
    }

    /// <summary>Loads and validates the files. Returns null if TLS is not configured.</summary>
    public static ReloadingCertificateProvider? Load(
        TlsFilePaths files,
        ILoggerFactory loggerFactory,
        TimeProvider clock
    ) =>
        files.CertificatePath.Length == 0
            ? null
            : new(files, loggerFactory.CreateLogger<ReloadingCertificateProvider>(), clock);

    /// <summary>Creates Kestrel options that use the current certificates for each new connection.</summary>
    /// <param name="membersOnly">Whether only members may connect.</param>
    public TlsHandshakeCallbackOptions CreateHandshakeOptions(bool membersOnly = false) =>
        new() { OnConnection = _ => ValueTask.FromResult(Current.CreateTlsServerOptions(requireMember: membersOnly)) };

    private void Reload(string version)
    {
        try
        {
            // Do not dispose the old certificate, because TLS handshakes in progress may still use it.
            _currentCertificates = LoadCertificates(_filePaths, _clock.GetUtcNow());
            (_loadedFileTimestampsKey, _failedFileTimestampsKey) = (version, null);
            LogReloaded(_filePaths.CertificatePath);
        }
        catch (Exception failure) when (failure is ServerStartException or CryptographicException)
        {
            if (version != _failedFileTimestampsKey)
            {
                LogReloadFailed(failure.Message);
            }

            (_failedFileTimestampsKey, _reloadFailedAt) = (version, _clock.GetTimestamp());
        }
    }

    private static MemberCertificates LoadCertificates(TlsFilePaths files, DateTimeOffset now)
    {
        var certificates = ReadFile(SettingKeys.TlsCertificate, files.CertificatePath);
        var key = ReadFile(SettingKeys.TlsKey, files.PrivateKeyPath);
        X509Certificate2Collection chain = [];
        X509Certificate2Collection caCertificates = [];
        X509Certificate2? certificateWithKey = null;
        try
        {
            ImportPem(chain, SettingKeys.TlsCertificate, files.CertificatePath, certificates);
            using var leaf = chain[0];
            chain.RemoveAt(0);
            EnsureSupportedKeyType(leaf, files);
            var errorText = key.Contains("ENCRYPTED", StringComparison.Ordinal)
                ? "no unencrypted private key"
                : $"no PEM private key that matches {SettingKeys.TlsCertificate} '{files.CertificatePath}'";
            ParseOrThrow(SettingKeys.TlsKey, files.PrivateKeyPath, errorText, () =>
                certificateWithKey = PemCertificate.Parse(certificates, key)
            );
            EnsureWithinValidityPeriod(leaf, files, now);
            if (files.CaPath.Length > 0)
            {
                ImportPem(caCertificates, SettingKeys.TlsCa, files.CaPath, ReadFile(SettingKeys.TlsCa, files.CaPath));
            }

            return new MemberCertificates(
                SslStreamCertificateContext.Create(certificateWithKey!, chain, offline: true),
                caCertificates
            );
        }
        catch
        {
            certificateWithKey?.Dispose();
            foreach (var certificate in chain.Concat(caCertificates))
            {
                certificate.Dispose();
            }

            throw;
        }
    }

    private static void ImportPem(X509Certificate2Collection collection, string setting, string path, string pem)
    {
        ParseOrThrow(setting, path, "no PEM certificate", () => collection.ImportFromPem(pem));
        if (collection.Count == 0)
        {
            throw CreateFileException(setting, path, "the file contains no PEM certificate.");
        }
    }

    /// <summary>
    /// Combines the last write times of the TLS files into one string, which is used to detect changes.
    /// </summary>
    private static string GetFileTimestampsKey(TlsFilePaths files) =>
        $"{GetWriteTime(files.CertificatePath)} {GetWriteTime(files.PrivateKeyPath)} {GetWriteTime(files.CaPath)}";

    /// <summary>
    /// Returns the last write time in ticks, or 0 if the file is missing. It follows symbolic links, because Kubernetes
    /// updates a mounted secret by replacing a link.
    /// </summary>
    private static long GetWriteTime(string path)
    {
        if (path.Length == 0)
        {
            return 0;
        }

        try
        {
            var target = File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;
            return File.GetLastWriteTimeUtc(target).Ticks;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return 0; // The code that loads the certificates reports why the file is unreadable.
        }
    }

    /// <summary>
    /// Rejects Ed25519 and Ed448 keys with a clear message. .NET cannot use them for TLS, and its own error wrongly
    /// suggests that the key does not match the certificate.
    /// </summary>
    private static void EnsureSupportedKeyType(X509Certificate2 leaf, TlsFilePaths files)
    {
        const string ed25519 = "1.3.101.112"; // RFC 8410, section 3, defines both algorithm IDs.
        const string ed448 = "1.3.101.113";
        if (leaf.GetKeyAlgorithm() is ed25519 or ed448)
        {
            throw CreateFileException(
                SettingKeys.TlsCertificate,
                files.CertificatePath,
                "Ed25519 and Ed448 keys are not supported. Use a certificate with an RSA or ECDSA key."
            );
        }
    }

    private static void EnsureWithinValidityPeriod(X509Certificate2 leaf, TlsFilePaths files, DateTimeOffset now)
    {
        var (notBefore, notAfter) = (new DateTimeOffset(leaf.NotBefore), new DateTimeOffset(leaf.NotAfter));
        if (now < notBefore || now >= notAfter)
        {
            throw CreateFileException(
                SettingKeys.TlsCertificate,
                files.CertificatePath,
                $"the certificate is valid from {notBefore:u} to {notAfter:u}, but the current time is {now:u}. "
                    + "Renew the certificate or correct the clock."
            );
        }
    }

    private static string ReadFile(string setting, string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw CreateFileException(
                setting,
                path,
                failure is FileNotFoundException or DirectoryNotFoundException
                    ? "there is no such file."
                    : $"it cannot be read: {failure.Message}",
                failure
            );
        }
    }

    private static void ParseOrThrow(string setting, string path, string errorText, Action parse)
    {
        try
        {
            parse();
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw CreateFileException(setting, path, $"the file contains {errorText}.", failure);
        }
    }

    private static ServerStartException CreateFileException(
        string setting,
        string path,
        string reason,
        Exception? cause = null
    ) => new($"{setting} is '{path}': {reason}", cause ?? new CryptographicException(reason));

    [LoggerMessage(
        EventId = 1,
        Level = LogLevel.Information,
        Message = "Reloaded the certificate {Certificate}. New connections use it."
    )]
    private partial void LogReloaded(string certificate);

    [LoggerMessage(
        EventId = 2,
        Level = LogLevel.Error,
        Message = "Failed to reload the certificates. The previous ones remain in use. {Reason}"
    )]
    private partial void LogReloadFailed(string reason);
}
