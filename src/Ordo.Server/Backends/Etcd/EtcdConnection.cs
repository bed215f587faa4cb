using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Ordo.Replication;
using Ordo.Shared;

namespace Ordo.Server.Backends.Etcd;

/// <summary>The connection to the server of etcd that leads, and to the next one when that does not answer.</summary>
/// <remarks>Calls throw an <see cref="RpcException"/> only when etcd refuses, and would do so again.</remarks>
internal sealed partial class EtcdConnection : IDisposable
{
    private const int OutageThresholdMs = 3000; // Longer than an election of etcd takes by default.
    private const long NoOutage = -1;
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2); // A call that its leader's death has lost is made again.
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly EtcdBackendOptions _options;
    private readonly EtcdHealthTracker _health;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopToken;
    private readonly Lock _outageLock = new();
    private readonly GrpcChannel[] _channels;
    private readonly X509Certificate2? _clientCertificate;
    private ServerSelection _currentServer;
    private Metadata? _cachedRequestHeaders;
    private long _outageStartedAtMs = NoOutage;
    private (ulong Leader, ServerSelection? From) _lastLeaderSearch;

    public EtcdConnection(EtcdBackendOptions options, EtcdHealthTracker health, ILogger log, CancellationToken stop)
    {
        (_options, _health, _logger, _stopToken) = (options, health, log, stop);
        try
        {
            _clientCertificate =
                options.ClientCertificateFile.Length > 0
                    ? PemCertificate.Load(options.ClientCertificateFile, options.ClientKeyFile)
                    : null;
            _channels =
            [
                .. options.ServerAddresses.Select(server =>
                    GrpcChannel.ForAddress(
                        server.Contains("://", StringComparison.Ordinal) ? server : $"http://{server}",
                        new GrpcChannelOptions
                        {
                            MaxReceiveMessageSize = null,
                            HttpClient = new HttpClient(CreateHttpHandler(options, _clientCertificate))
                            {
                                Timeout = Timeout.InfiniteTimeSpan,
                            },
                            DisposeHttpClient = true,
                        }
                    )
                ),
            ];
        }
        catch (Exception failure)
            when (failure is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new MemberInvariantException(
                $"etcd:ca, etcd:certificate and etcd:key must be files in PEM: {failure.Message}"
            );
        }

        _currentServer = CreateServerSelection(0);
    }

    public string DisplayName => $"etcd at {string.Join(", ", _options.ServerAddresses)}";

    /// <summary>Whether etcd has no room for a write.</summary>
    public static bool IsNoSpaceError(RpcException failure) => failure.StatusCode == StatusCode.ResourceExhausted;

    /// <summary>Calls until there is an answer.</summary>
    /// <param name="timeout">How long one try may take; by default two seconds.</param>
    public async Task<T> CallWithRetryAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan? timeout = null
    )
        where T : class
    {
        while (true)
        {
            if (
                await CallOnceOrSwitchServerAsync(
                    _currentServer,
                    (server, options) => call(server, options).ResponseAsync,
                    timeout ?? CallTimeout
                ) is
                { } response
            )
            {
                return response;
            }
        }
    }

    /// <summary>Renews a lease; null when the outcome is not known.</summary>
    public Task<LeaseKeepAliveResponse?> RenewLeaseAsync(long lease) =>
        CallOnceOrSwitchServerAsync(
            _currentServer,
            async (server, options) =>
            {
                using var call = new Lease.LeaseClient(server).LeaseKeepAlive(options);
                await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
                await call.RequestStream.CompleteAsync();
                return (await call.ResponseStream.ReadAllAsync().ToListAsync()).FirstOrDefault()!;
            },
            CallTimeout
        );

    /// <summary>What a watch says until its server fails, loses its leader, or is left for another one.</summary>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest request)
    {
        var selection = _currentServer;
        using var watchStop = CancellationTokenSource.CreateLinkedTokenSource(
            _stopToken,
            selection.ServerSwitchedTokenSource.Token
        );
        using var watch = await CallOnceOrSwitchServerAsync(selection, OpenAsync, CallTimeout);
        for (var hasResponse = watch is not null; hasResponse; )
        {
            yield return watch!.ResponseStream.Current;
            try
            {
                hasResponse = await watch.ResponseStream.MoveNext(CancellationToken.None);
            }
            catch (RpcException failure) when (IsTransient(failure))
            {
                hasResponse = false; // The next one finds out what is the matter.
            }
        }

        async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(
            CallInvoker server,
            CallOptions options
        )
        {
            watchStop.CancelAfter(CallTimeout);
            var call = new Watch.WatchClient(server).Watch(options.Headers, cancellationToken: watchStop.Token);
            await call.RequestStream.WriteAsync(request);
            var isOpen = await call.ResponseStream.MoveNext(CancellationToken.None);
            watchStop.CancelAfter(Timeout.Infinite);
            return isOpen
                ? call
                : throw new RpcException(new Status(StatusCode.Unavailable, "it ends watches at once"));
        }
    }

    /// <summary>
    /// Asks the server how it is, and leaves it for the one that leads, which knows one hop sooner what is ordered.
    /// </summary>
    public async Task<StatusResponse> GetStatusAndSwitchToLeaderAsync()
    {
        var status = await CallWithRetryAsync(
            (server, call) => new Maintenance.MaintenanceClient(server).StatusAsync(new StatusRequest(), call)
        );
        if (status.Leader != status.Header.MemberId && _lastLeaderSearch != (status.Leader, _currentServer)) // Once: it may be none of the list.
        {
            _lastLeaderSearch = (status.Leader, _currentServer);
            for (var server = 0; server < _channels.Length; server++)
            {
                _ = SwitchToServerIfLeaderAsync(_lastLeaderSearch.From, server);
            }
        }

        return status;
    }

    public void Dispose()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        _clientCertificate?.Dispose();
    }

    private async Task SwitchToServerIfLeaderAsync(ServerSelection from, int server)
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(_channels[server]).StatusAsync(
                new StatusRequest(),
                _cachedRequestHeaders,
                DateTime.UtcNow + CallTimeout,
                _stopToken
            );
            if (status.Leader == status.Header.MemberId)
            {
                await SwitchServerAsync(from, server);
            }
        }
        catch (RpcException)
        {
            // This one does not lead, then.
        }
    }

    /// <summary>Calls once; null when the outcome is not known.</summary>
    private async Task<T?> CallOnceOrSwitchServerAsync<T>(
        ServerSelection selection,
        Func<CallInvoker, CallOptions, Task<T>> call,
        TimeSpan timeout
    )
        where T : class
    {
        var startedAtMs = Environment.TickCount64;
        try
        {
            var response = await call(
                selection.Invoker,
                new CallOptions(
                    _cachedRequestHeaders ??= await AuthenticateAndCreateHeadersAsync(selection),
                    DateTime.UtcNow + timeout,
                    _stopToken
                )
            );
            RecordSuccess();
            return response;
        }
        catch (RpcException failure) when (IsTransient(failure))
        {
            _stopToken.ThrowIfCancellationRequested();
            _cachedRequestHeaders = null; // The token may have expired.
            if (await SwitchServerAsync(selection, (selection.ServerIndex + 1) % _channels.Length))
            {
                RecordOutage(failure.Status, startedAtMs);
            }

            await Task.Delay(RetryDelay, _stopToken);
            return null;
        }
    }

    private void RecordSuccess()
    {
        if (Volatile.Read(ref _outageStartedAtMs) == NoOutage)
        {
            return;
        }

        lock (_outageLock)
        {
            _outageStartedAtMs = NoOutage;
            if (_health.Clear(EtcdProblem.Unreachable))
            {
                LogOutageEnded(DisplayName);
            }
        }
    }

    /// <summary>Reports etcd as unreachable once all calls have failed for longer than an election takes.</summary>
    private void RecordOutage(Status failure, long startedAtMs)
    {
        var reason = failure.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Cancelled
            ? "no answer in time"
            : failure.DebugException?.GetBaseException().Message ?? failure.Detail;
        lock (_outageLock)
        {
            if (_outageStartedAtMs == NoOutage)
            {
                _outageStartedAtMs = startedAtMs;
            }

            if (Environment.TickCount64 - _outageStartedAtMs >= OutageThresholdMs)
            {
                _health.Set(
                    EtcdProblem.Unreachable,
                    $"{DisplayName} is unavailable ({reason.TrimEnd('.')}). Check whether a quorum of its servers is "
                        + "running, and whether etcd:servers is right. With TLS, its addresses begin with https://."
                );
            }
        }
    }

    /// <summary>Of several calls that fail together, one goes on: false for the others.</summary>
    private async Task<bool> SwitchServerAsync(ServerSelection selection, int server)
    {
        var switched =
            Interlocked.CompareExchange(ref _currentServer, CreateServerSelection(server), selection) == selection;
        await selection.ServerSwitchedTokenSource.CancelAsync();
        return switched;
    }

    private ServerSelection CreateServerSelection(int server) =>
        new(server, _channels[server].CreateCallInvoker(), new CancellationTokenSource());

    /// <summary>A token gets old, too, when somebody changes users or roles.</summary>
    private static bool IsTransient(RpcException failure) =>
        failure.StatusCode
            is StatusCode.Unavailable
                or StatusCode.DeadlineExceeded
                or StatusCode.Cancelled
                or StatusCode.Unknown
                or StatusCode.Internal
                or StatusCode.Aborted
                or StatusCode.Unauthenticated
        || failure.Status.Detail is "etcdserver: revision of auth store is old" or "etcdserver: too many requests";

    /// <summary>What each call says: who makes it, and that a server without a leader is to end it.</summary>
    private async Task<Metadata> AuthenticateAndCreateHeadersAsync(ServerSelection selection)
    {
        var headers = new Metadata { { "hasleader", "true" } };
        if (_options.UserAndPassword.Split(':', 2) is [var name, var password])
        {
            var request = new AuthenticateRequest { Name = name, Password = password };
            headers.Add(
                "token",
                (
                    await new Auth.AuthClient(selection.Invoker).AuthenticateAsync(
                        request,
                        headers,
                        DateTime.UtcNow + CallTimeout,
                        _stopToken
                    )
                ).Token
            );
        }

        return headers;
    }

    private static SocketsHttpHandler CreateHttpHandler(EtcdBackendOptions options, X509Certificate2? certificate)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.ServerCaFile.Length > 0)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(options.ServerCaFile);
            tls.CertificateChainPolicy = policy;
        }

        if (certificate is not null)
        {
            tls.ClientCertificates = [certificate];
        }

        return new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectTimeout = CallTimeout,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        };
    }

    [LoggerMessage(EventId = 61, Level = LogLevel.Warning, Message = "{Name} answers again.")]
    private partial void LogOutageEnded(string name);

    /// <summary>The time for which one server is asked.</summary>
    private sealed record ServerSelection(
        int ServerIndex,
        CallInvoker Invoker,
        CancellationTokenSource ServerSwitchedTokenSource
    );
}
