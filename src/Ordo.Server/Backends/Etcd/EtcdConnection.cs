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
    private const int SilentAfterMs = 3000; // Longer than an election of etcd takes by default.
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(2); // A call that its leader's death has lost is made again.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly EtcdOptions _options;
    private readonly ILogger _log;
    private readonly CancellationToken _stop;
    private readonly GrpcChannel[] _channels;
    private readonly X509Certificate2? _certificate;
    private Stay _stay;
    private Metadata? _headers;
    private Outage? _outage;
    private (ulong Leader, Stay? From) _sought;

    public EtcdConnection(EtcdOptions options, ILogger log, CancellationToken stop)
    {
        (_options, _log, _stop) = (options, log, stop);
        try
        {
            _certificate =
                options.Certificate.Length > 0 ? PemCertificate.Load(options.Certificate, options.Key) : null;
            _channels =
            [
                .. options.Servers.Select(server =>
                    GrpcChannel.ForAddress(
                        server.Contains("://", StringComparison.Ordinal) ? server : $"http://{server}",
                        new GrpcChannelOptions
                        {
                            MaxReceiveMessageSize = null,
                            HttpClient = new HttpClient(Handler(options, _certificate))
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
                $"etcd:authority, etcd:certificate and etcd:key must be files in PEM: {failure.Message}"
            );
        }

        _stay = StayAt(0);
    }

    public string Name => $"etcd at {string.Join(", ", _options.Servers)}";

    /// <summary>What to tell callers while no majority of etcd has answered for some seconds; else null.</summary>
    public string? Silence => _outage is { IsLong: true } outage ? outage.Sentence : null;

    /// <summary>Whether etcd has no room for a write.</summary>
    public static bool IsFull(RpcException failure) => failure.StatusCode == StatusCode.ResourceExhausted;

    /// <summary>Calls until there is an answer.</summary>
    /// <param name="limit">How long one try may take; by default two seconds.</param>
    public async Task<T> CallAsync<T>(Func<CallInvoker, CallOptions, AsyncUnaryCall<T>> call, TimeSpan? limit = null)
        where T : class
    {
        while (true)
        {
            if (
                await TryAsync(_stay, (server, options) => call(server, options).ResponseAsync, limit ?? CallLimit) is
                { } answer
            )
            {
                return answer;
            }
        }
    }

    /// <summary>Renews a lease; null when the outcome is not known.</summary>
    public Task<LeaseKeepAliveResponse?> KeepAliveAsync(long lease) =>
        TryAsync(
            _stay,
            async (server, options) =>
            {
                using var call = new Lease.LeaseClient(server).LeaseKeepAlive(options);
                await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
                await call.RequestStream.CompleteAsync();
                return (await call.ResponseStream.ReadAllAsync().ToListAsync()).FirstOrDefault()!;
            },
            CallLimit
        );

    /// <summary>What a watch says until its server fails, loses its leader, or is left for another one.</summary>
    public async IAsyncEnumerable<WatchResponse> WatchAsync(WatchRequest request)
    {
        var stay = _stay;
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(_stop, stay.Left.Token);
        using var watch = await TryAsync(stay, OpenAsync, CallLimit);
        for (var hasNews = watch is not null; hasNews; )
        {
            yield return watch!.ResponseStream.Current;
            try
            {
                hasNews = await watch.ResponseStream.MoveNext(CancellationToken.None);
            }
            catch (RpcException failure) when (Passes(failure))
            {
                hasNews = false; // The next one finds out what is the matter.
            }
        }

        async Task<AsyncDuplexStreamingCall<WatchRequest, WatchResponse>> OpenAsync(
            CallInvoker server,
            CallOptions options
        )
        {
            ends.CancelAfter(CallLimit);
            var call = new Watch.WatchClient(server).Watch(options.Headers, cancellationToken: ends.Token);
            await call.RequestStream.WriteAsync(request);
            var isOpen = await call.ResponseStream.MoveNext(CancellationToken.None);
            ends.CancelAfter(Timeout.Infinite);
            return isOpen
                ? call
                : throw new RpcException(new Status(StatusCode.Unavailable, "it ends watches at once"));
        }
    }

    /// <summary>
    /// Asks the server how it is, and leaves it for the one that leads, which knows one hop sooner what is ordered.
    /// </summary>
    public async Task<StatusResponse> StatusAsync()
    {
        var status = await CallAsync(
            (server, call) => new Maintenance.MaintenanceClient(server).StatusAsync(new StatusRequest(), call)
        );
        if (status.Leader != status.Header.MemberId && _sought != (status.Leader, _stay)) // Once: it may be none of the list.
        {
            _sought = (status.Leader, _stay);
            for (var server = 0; server < _channels.Length; server++)
            {
                _ = GoIfLeadsAsync(_sought.From, server);
            }
        }

        return status;
    }

    public void Dispose()
    {
        Array.ForEach(_channels, channel => channel.Dispose());
        _certificate?.Dispose();
    }

    private async Task GoIfLeadsAsync(Stay from, int server)
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(_channels[server]).StatusAsync(
                new StatusRequest(),
                _headers,
                DateTime.UtcNow + CallLimit,
                _stop
            );
            if (status.Leader == status.Header.MemberId)
            {
                await LeaveAsync(from, server);
            }
        }
        catch (RpcException)
        {
            // This one does not lead, then.
        }
    }

    /// <summary>Calls once; null when the outcome is not known.</summary>
    private async Task<T?> TryAsync<T>(Stay stay, Func<CallInvoker, CallOptions, Task<T>> call, TimeSpan limit)
        where T : class
    {
        var askedAtMs = Environment.TickCount64;
        try
        {
            var answer = await call(
                stay.Calls,
                new CallOptions(_headers ??= await HeadersAsync(stay), DateTime.UtcNow + limit, _stop)
            );
            if (Interlocked.Exchange(ref _outage, null) is { IsTold: true })
            {
                LogBack(Name);
            }

            return answer;
        }
        catch (RpcException failure) when (Passes(failure))
        {
            _stop.ThrowIfCancellationRequested();
            _headers = null; // The token may have expired.
            if (await LeaveAsync(stay, (stay.Server + 1) % _channels.Length))
            {
                Missed(failure.Status, askedAtMs);
            }

            await Task.Delay(Pause, _stop);
            return null;
        }
    }

    private void Missed(Status failure, long askedAtMs)
    {
        var reason = failure.StatusCode is StatusCode.DeadlineExceeded or StatusCode.Cancelled
            ? "no answer in time"
            : failure.DebugException?.GetBaseException().Message ?? failure.Detail;
        var sentence =
            $"No {Name} orders anything ({reason.TrimEnd('.')}). See whether a majority of its servers runs, and whether etcd:servers is right: with https:// for TLS.";
        var before = _outage;
        var outage = new Outage(before?.SinceMs ?? askedAtMs, sentence);
        _outage = outage = outage with { IsTold = outage.IsLong };
        if (outage.IsTold && before is not { IsTold: true })
        {
            LogSilent(sentence);
        }
    }

    /// <summary>Of several calls that fail together, one goes on: false for the others.</summary>
    private async Task<bool> LeaveAsync(Stay stay, int server)
    {
        var leaves = Interlocked.CompareExchange(ref _stay, StayAt(server), stay) == stay;
        await stay.Left.CancelAsync();
        return leaves;
    }

    private Stay StayAt(int server) =>
        new(server, _channels[server].CreateCallInvoker(), new CancellationTokenSource());

    /// <summary>A token gets old, too, when somebody changes users or roles.</summary>
    private static bool Passes(RpcException failure) =>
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
    private async Task<Metadata> HeadersAsync(Stay stay)
    {
        var headers = new Metadata { { "hasleader", "true" } };
        if (_options.User.Split(':', 2) is [var name, var password])
        {
            var request = new AuthenticateRequest { Name = name, Password = password };
            headers.Add(
                "token",
                (
                    await new Auth.AuthClient(stay.Calls).AuthenticateAsync(
                        request,
                        headers,
                        DateTime.UtcNow + CallLimit,
                        _stop
                    )
                ).Token
            );
        }

        return headers;
    }

    private static SocketsHttpHandler Handler(EtcdOptions options, X509Certificate2? certificate)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.Authority.Length > 0)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPemFile(options.Authority);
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
            ConnectTimeout = CallLimit,
            EnableMultipleHttp2Connections = true,
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
        };
    }

    [LoggerMessage(EventId = 60, Level = LogLevel.Warning, Message = "{Sentence} This member goes on asking.")]
    private partial void LogSilent(string sentence);

    [LoggerMessage(EventId = 61, Level = LogLevel.Warning, Message = "{Name} answers again.")]
    private partial void LogBack(string name);

    /// <summary>The time for which one server is asked.</summary>
    private sealed record Stay(int Server, CallInvoker Calls, CancellationTokenSource Left);

    private sealed record Outage(long SinceMs, string Sentence, bool IsTold = false)
    {
        public bool IsLong => Environment.TickCount64 - SinceMs >= SilentAfterMs;
    }
}
