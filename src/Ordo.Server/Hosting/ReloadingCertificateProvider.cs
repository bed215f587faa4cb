using System.Net;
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
    public TlsHandshakeCallbackOptions CreateHandshakeOptions(SecurityLog securityLog, bool membersOnly = false) =>
        new()
        {
            OnConnection = context =>
            {
                return ValueTask.FromResult(Current.CreateTlsServerOptions(membersOnly, LogRejection));

                void LogRejection(string reason)
                {
                    var address = (context.Connection.RemoteEndPoint as IPEndPoint)?.Address;
                    var source = new RequestSource(SecurityLog.UnknownUser, "tls", address);
                    securityLog.Write(source, "Handshake", OrdoErrorCode.Unauthenticated, reason);
                }
            },
        };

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
        var chain = ParseCertificates(SettingKeys.TlsCertificate, files.CertificatePath, certificates);
        using var leaf = chain[0];
        chain.RemoveAt(0);
        EnsureWithinValidityPeriod(leaf, files, now);
        var caCertificates =
            files.CaPath.Length > 0
                ? ParseCertificates(SettingKeys.TlsCa, files.CaPath, ReadFile(SettingKeys.TlsCa, files.CaPath))
                : [];
        var context = SslStreamCertificateContext.Create(ParseWithKey(certificates, key, files), chain, offline: true);
        return new MemberCertificates(context, caCertificates);
    }

    private static X509Certificate2Collection ParseCertificates(string setting, string path, string pem)
    {
        const string reason = "the file contains no PEM certificate.";
        try
        {
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPem(pem);
            return certificates.Count > 0 ? certificates : throw CreateFileException(setting, path, reason);
        }
        catch (CryptographicException failure)
        {
            throw CreateFileException(setting, path, reason, failure);
        }
    }

    private static X509Certificate2 ParseWithKey(string certificates, string key, TlsFilePaths files)
    {
        try
        {
            return PemCertificate.Parse(certificates, key);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            var reason =
                $"the file contains no PEM private key that matches {SettingKeys.TlsCertificate} "
                + $"'{files.CertificatePath}'. Use an RSA or ECDSA key without a password.";
            throw CreateFileException(SettingKeys.TlsKey, files.PrivateKeyPath, reason, failure);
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
