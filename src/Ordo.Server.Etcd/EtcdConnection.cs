using System.Collections.Concurrent;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Ordo.Protocol;
using Ordo.Replication;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.Etcd;

/// <summary>Connects to etcd. It prefers the leader, and fails over to the next server when a call fails.</summary>
/// <remarks>Calls throw an <see cref="RpcException"/> only for the errors that are not retried here.</remarks>
internal sealed partial class EtcdConnection : IDisposable
{
    private const long NoOutage = -1;

    /// <summary>This is longer than an etcd election takes with the default settings.</summary>
    private static readonly TimeSpan OutageThreshold = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Each retry logs in again, which costs etcd a slow password hash.</summary>
    private static readonly TimeSpan RejectionRetryDelay = TimeSpan.FromSeconds(1);

    private readonly EtcdOptions _options;
    private readonly EtcdHealthTracker _health;
    private readonly TimeProvider _clock;
    private readonly ILogger _logger;
    private readonly CancellationToken _stopToken;
    private readonly Lock _outageLock = new();
    private readonly GrpcChannel[] _channels;
    private readonly ConcurrentDictionary<string, Socket> _socketsByServerName = new();
    private readonly X509Certificate2? _clientCertificate;
    private ServerSelection _currentServer;
    private Metadata? _cachedRequestHeaders;
    private long _outageStartedAt = NoOutage;
    private long _lastRejectedAt = NoOutage;
    private (ulong Leader, ServerSelection? From) _lastLeaderSearch;

    public EtcdConnection(
        EtcdOptions options,
        EtcdHealthTracker health,
        TimeProvider clock,
        ILogger log,
        CancellationToken stop
    )
    {
        (_options, _health, _clock, _logger, _stopToken) = (options, health, clock, log, stop);
        try
        {
            _clientCertificate =
                options.ClientCertificateFile.Length > 0
                    ? PemCertificate.Load(options.ClientCertificateFile, options.ClientKeyFile)
                    : null;
            _channels =
            [
                .. options.Servers.Select(server =>
                    GrpcChannel.ForAddress(
                        EtcdOptions.ParseServer(server)!,
                        new GrpcChannelOptions
                        {
                            MaxReceiveMessageSize = null,
                            HttpClient = new HttpClient(CreateHttpHandler(server))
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
                $"Cannot load the TLS files for etcd: {failure.Message} "
                    + "Set etcd:ca, etcd:certificate and etcd:key to readable PEM files."
            );
        }

        _currentServer = CreateServerSelection(0);
    }

    public string DisplayName => $"etcd at {string.Join(", ", _options.Servers)}";

    /// <inheritdoc cref="EtcdError.Describe"/>
    public string DescribeError(RpcException failure) => EtcdError.Describe(failure.Status, _options.KeyPrefix);

    /// <summary>Makes one attempt of a call. Returns null if the outcome is unknown.</summary>
    /// <param name="timeout">The timeout of the attempt. The default is two seconds.</param>
    public Task<T?> TryCallAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, TimeSpan? timeout = null)
        where T : class =>
        CallOnceOrSwitchServerAsync(
            _currentServer,
            (server, options) => call(server, options).ResponseAsync,
            timeout ?? CallTimeout
        );

    /// <summary>Makes a call, and retries it after every transient failure.</summary>
    /// <param name="timeout">The timeout of each attempt. The default is two seconds.</param>
    public async Task<T> CallWithRetryAsync<T>(
        Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan? timeout = null
    )
        where T : class
    {
        while (true)
        {
            if (await TryCallAsync(call, timeout) is { } response)
            {
                return response;
            }
        }
    }

    /// <summary>Renews a lease. Returns null if the outcome is unknown.</summary>
    public Task<LeaseKeepAliveResponse?> RenewLeaseAsync(long lease) =>
        CallOnceOrSwitchServerAsync(
            _currentServer,
            async (server, options) =>
            {
                using var call = new Lease.LeaseClient(server).LeaseKeepAlive(options);
                await SendAsync(call.RequestStream, new LeaseKeepAliveRequest { ID = lease });
                await call.RequestStream.CompleteAsync();
                return (await call.ResponseStream.ReadAllAsync().ToListAsync()).FirstOrDefault()!;
            },
            CallTimeout
        );

    /// <summary>
    /// Streams watch responses until the server fails or loses its leader, or the connection switches servers.
    /// </summary>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest request)
    {
        var selection = _currentServer;
        using var watchStop = new TimeoutSource(
            Timeout.InfiniteTimeSpan,
            _clock,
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
            catch (RpcException failure) when (IsRetried(failure))
            {
                hasResponse = false; // If the failure persists, the next watch reports it.
            }
        }

        async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(
            CallInvoker server,
            CallOptions options
        )
        {
            watchStop.Restart(CallTimeout);
            var call = new Watch.WatchClient(server).Watch(options.Headers, cancellationToken: watchStop.Token);
            await SendAsync(call.RequestStream, request);
            var isOpen = await call.ResponseStream.MoveNext(CancellationToken.None);
            watchStop.Restart(Timeout.InfiniteTimeSpan);
            return isOpen
                ? call
                : throw new RpcException(new Status(StatusCode.Unavailable, "the server closed the watch immediately"));
        }
    }

    /// <summary>
    /// Returns the status of the current etcd server. If that server is not etcd's leader, also starts switching to the
    /// leader in the background. This lowers latency, because the leader learns of commits one network hop before its
    /// followers.
    /// </summary>
    /// <returns>Null if this user may not read the status, which some versions of etcd show only to root.</returns>
    public async Task<StatusResponse?> RefreshStatusAsync()
    {
        StatusResult? result = null;
        while (result is null)
        {
            result = await CallOnceOrSwitchServerAsync(_currentServer, ReadStatusAsync, CallTimeout);
        }

        if (result.Status is not { } status)
        {
            return null;
        }

        // Search for the leader's address only once per leader change. The leader may not be among the configured
        // servers.
        if (status.Leader != status.Header.MemberId && _lastLeaderSearch != (status.Leader, _currentServer))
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

    /// <summary>Writes to a streaming call, and reports each failure as an <see cref="RpcException"/>.</summary>
    /// <remarks>
    /// gRPC translates the failures of reads and unary calls, but a write throws the exception of the broken
    /// connection. If the server has already ended the call, the write can also fail with the status OK. The caller
    /// would recognize neither as an outage, and would stop the member.
    /// </remarks>
    private static async Task SendAsync<T>(IClientStreamWriter<T> stream, T request)
    {
        try
        {
            await stream.WriteAsync(request);
        }
        catch (Exception failure) when (failure is not RpcException { StatusCode: not StatusCode.OK })
        {
            throw new RpcException(new Status(StatusCode.Unavailable, failure.Message, failure));
        }
    }

    private static async Task<StatusResult> ReadStatusAsync(CallInvoker server, CallOptions options)
    {
        try
        {
            return new(await new Maintenance.MaintenanceClient(server).StatusAsync(new StatusRequest(), options));
        }
        catch (RpcException failure) when (EtcdError.IsPermissionDenied(failure))
        {
            return new(Status: null);
        }
    }

    private async Task SwitchToServerIfLeaderAsync(ServerSelection from, int server)
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(_channels[server]).StatusAsync(
                new StatusRequest(),
                _cachedRequestHeaders,
                GrpcDeadline.After(CallTimeout),
                _stopToken
            );
            if (status.Leader == status.Header.MemberId)
            {
                await SwitchServerAsync(from, server);
            }
        }
        catch (RpcException)
        {
            // The server did not report its status, so keep using the current server.
        }
    }

    /// <summary>Makes one attempt. After a transient failure, switches to the next server and returns null.</summary>
    private async Task<T?> CallOnceOrSwitchServerAsync<T>(
        ServerSelection selection,
        Func<CallInvoker, CallOptions, Task<T>> call,
        TimeSpan timeout
    )
        where T : class
    {
        var startedAt = _clock.GetTimestamp();
        try
        {
            var response = await call(
                selection.Invoker,
                new CallOptions(
                    _cachedRequestHeaders ??= await CreateHeadersAsync(selection),
                    GrpcDeadline.After(timeout),
                    _stopToken
                )
            );
            RecordSuccess();
            return response;
        }
        catch (RpcException failure) when (IsRetried(failure))
        {
            _stopToken.ThrowIfCancellationRequested();
            _cachedRequestHeaders = null; // Log in to etcd again, because the authentication token may have expired.
            var treatment = EtcdError.GetTreatment(failure);
            var hasSwitched = await SwitchServerAsync(selection, (selection.ServerIndex + 1) % _channels.Length);
            if (treatment == EtcdErrorTreatment.ReportAndRetry)
            {
                RecordRejection(failure);
                await Task.Delay(RejectionRetryDelay, _clock, _stopToken);
                return null;
            }

            if (hasSwitched)
            {
                RecordOutage(failure.Status, startedAt);
                if (treatment == EtcdErrorTreatment.LeaveServer)
                {
                    Disconnect(selection.ServerIndex);
                }
            }

            await Task.Delay(RetryDelay, _clock, _stopToken);
            return null;
        }
    }

    /// <summary>One name can stand for several servers. The next connection prefers another of its addresses.</summary>
    private void Disconnect(int server)
    {
        if (_socketsByServerName.TryRemove(_options.Servers[server], out var socket))
        {
            socket.Dispose();
        }
    }

    private void RecordRejection(RpcException rejection)
    {
        lock (_outageLock)
        {
            _lastRejectedAt = _clock.GetTimestamp();
            _health.Set(EtcdProblem.CallsRejected, DescribeError(rejection));
        }
    }

    private void RecordSuccess()
    {
        if (Volatile.Read(ref _outageStartedAt) == NoOutage && Volatile.Read(ref _lastRejectedAt) == NoOutage)
        {
            return;
        }

        lock (_outageLock)
        {
            _outageStartedAt = NoOutage;
            var hasRecovered = _health.Clear(EtcdProblem.Unreachable);

            // etcd may allow this call but reject others. Those would have been retried and rejected again by now.
            if (
                _lastRejectedAt != NoOutage
                && _clock.GetElapsedTime(_lastRejectedAt) > RejectionRetryDelay + CallTimeout
            )
            {
                _lastRejectedAt = NoOutage;
                hasRecovered |= _health.Clear(EtcdProblem.CallsRejected);
            }

            if (hasRecovered)
            {
                LogOutageEnded(DisplayName);
            }
        }
    }

    /// <summary>Reports etcd as unreachable once all calls have failed for longer than an election takes.</summary>
    private void RecordOutage(Status failure, long startedAt)
    {
        var reason = failure.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Cancelled
            ? "no answer in time"
            : failure.DebugException?.GetBaseException().Message ?? failure.Detail;
        lock (_outageLock)
        {
            if (_outageStartedAt == NoOutage)
            {
                _outageStartedAt = startedAt;
            }

            if (_clock.GetElapsedTime(_outageStartedAt) >= OutageThreshold)
            {
                _health.Set(
                    EtcdProblem.Unreachable,
                    $"{DisplayName} is unavailable ({reason.TrimEnd('.')}). {EtcdError.Classify(failure).Advice}"
                );
            }
        }
    }

    /// <summary>Switches to another server. Returns false if a concurrent call has already switched.</summary>
    private async Task<bool> SwitchServerAsync(ServerSelection selection, int server)
    {
        var switched =
            Interlocked.CompareExchange(ref _currentServer, CreateServerSelection(server), selection) == selection;
        await selection.ServerSwitchedTokenSource.CancelAsync();
        return switched;
    }

    private ServerSelection CreateServerSelection(int server) =>
        new(server, _channels[server].CreateCallInvoker(), new CancellationTokenSource());

    private static bool IsRetried(RpcException failure) =>
        EtcdError.GetTreatment(failure)
            is EtcdErrorTreatment.Retry
                or EtcdErrorTreatment.LeaveServer
                or EtcdErrorTreatment.ReportAndRetry;

    /// <summary>
    /// Creates the headers for all calls. The "hasleader" header makes an etcd server fail the call if it has no
    /// leader. If an etcd user is configured, this method also logs in and adds the resulting token.
    /// </summary>
    private async Task<Metadata> CreateHeadersAsync(ServerSelection selection)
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
                        GrpcDeadline.After(CallTimeout),
                        _stopToken
                    )
                ).Token
            );
        }

        return headers;
    }

    private SocketsHttpHandler CreateHttpHandler(string server)
    {
        var tls = new SslClientAuthenticationOptions();
        if (_options.ServerCaFile.Length > 0)
        {
            tls.CertificateChainPolicy = PemCertificate.CreateTrustPolicy([]);
            tls.CertificateChainPolicy.CustomTrustStore.ImportFromPemFile(_options.ServerCaFile);
        }

        if (_clientCertificate is not null)
        {
            tls.ClientCertificates = [_clientCertificate];
        }

        var connector = new HostConnector(_clock);
        return new SocketsHttpHandler
        {
            SslOptions = tls,
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            ConnectCallback = async (context, cancellation) =>
            {
                var socket = await connector.ConnectSocketAsync(
                    context.DnsEndPoint,
                    () => new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true },
                    cancellation
                );
                if (Uri.CheckHostName(context.DnsEndPoint.Host) == UriHostNameType.Dns)
                {
                    _socketsByServerName[server] = socket;
                }

                return new NetworkStream(socket, ownsSocket: true);
            },
            ConnectTimeout = CallTimeout,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        };
    }

    [LoggerMessage(EventId = 61, Level = LogLevel.Warning, Message = "Reconnected to {Name}.")]
    private partial void LogOutageEnded(string name);

    /// <param name="Status">Null if etcd has denied the call.</param>
    private sealed record StatusResult(StatusResponse? Status);

    /// <summary>
    /// The etcd server that currently receives all calls. The token source is canceled when the connection switches to
    /// another server.
    /// </summary>
    private sealed record ServerSelection(
        int ServerIndex,
        CallInvoker Invoker,
        CancellationTokenSource ServerSwitchedTokenSource
    );
}
