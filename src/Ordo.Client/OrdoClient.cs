using System.Runtime.CompilerServices;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>The client of a cluster over gRPC.</summary>
/// <remarks>
/// It connects with the first call, to one member, finds the others by itself, and goes on with another one when that
/// fails; what was under way then is asked again within its session, so that it is done once.
/// </remarks>
public sealed class OrdoClient : IOrdoClient, IReplicaHealthTrackerProvider, IDisposable
{
    private readonly ClientSettings _settings;
    private readonly RequestPool _requestPool = new();
    private readonly CancellationTokenSource _closingTokenSource = new();
    private int _disposedFlag;

    /// <summary>Makes a client; nothing is sent before its first call.</summary>
    /// <param name="options">
    /// Where the cluster is, and how long to try; null for what <c>ordo up</c> starts on this machine.
    /// </param>
    /// <param name="loggerFactory">Where it tells of connections made and lost; null for nowhere.</param>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public OrdoClient(OrdoClientOptions? options = null, ILoggerFactory? loggerFactory = null)
        : this(
            ClientSettings.FromOptions(options ?? new OrdoClientOptions(), TimeProvider.System, Random.Shared),
            loggerFactory
        ) { }

    internal OrdoClient(ClientSettings settings, ILoggerFactory? loggerFactory = null)
    {
        _settings = settings;
        ConnectionManager = new MemberConnectionManager(
            settings,
            (ILogger?)loggerFactory?.CreateLogger<OrdoClient>() ?? NullLogger.Instance,
            _closingTokenSource.Token
        );
        StreamPool = new SessionStreamPool(ConnectionManager, settings, _closingTokenSource.Token);
        UnaryInvoker = new UnaryCallInvoker(ConnectionManager, settings, _closingTokenSource.Token);
        WriteInvoker = new SessionWriteInvoker(UnaryInvoker);
    }

    internal MemberConnectionManager ConnectionManager { get; }
    internal SessionStreamPool StreamPool { get; }
    internal UnaryCallInvoker UnaryInvoker { get; }
    internal SessionWriteInvoker WriteInvoker { get; }
    internal ReplicaHealthTracker Replicas { get; } = new();

    ReplicaHealthTracker IReplicaHealthTrackerProvider.ReplicaHealth => Replicas;

    /// <inheritdoc/>
    public ISequence GetSequence(string name, bool mustExist = false)
    {
        ClientLimits.CheckName(name);
        return new RemoteSequence(this, name, mustExist);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListRequest { Level = (Protocol.V1.ReadLevel)readLevel };
        ListReply page;
        do
        {
            page = await UnaryInvoker
                .InvokeReadAsync(
                    static (member, request, options) => member.SequencesClient.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var sequence in page.Sequences)
            {
                yield return ProtocolMapper.ToSequenceInfo(sequence);
            }

            request.After = page.Sequences.LastOrDefault()?.Name ?? "";
        } while (page.Sequences.Count == ClientLimits.ListPageSize);
    }

    /// <inheritdoc/>
    public ITopic GetTopic(string name, bool mustExist = false)
    {
        ClientLimits.CheckName(name, "topic");
        return new RemoteTopic(this, name, mustExist);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListRequest { Level = (Protocol.V1.ReadLevel)readLevel };
        ListTopicsReply page;
        do
        {
            page = await UnaryInvoker
                .InvokeReadAsync(
                    static (member, request, options) => member.TopicsClient.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var topic in page.Topics)
            {
                yield return ProtocolMapper.ToTopicInfo(topic);
            }

            request.After = page.Topics.LastOrDefault()?.Name ?? "";
        } while (page.Topics.Count == ClientLimits.ListPageSize);
    }

    /// <inheritdoc/>
    public async Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default) =>
        ProtocolMapper.ToClusterInfo(
            await UnaryInvoker
                .InvokeReadAsync(UnaryCallInvoker.DescribeRpc, new DescribeRequest(), cancellationToken)
                .ConfigureAwait(false)
        );

    /// <summary>Closes the connection and ends the client's sessions.</summary>
    /// <remarks>
    /// Calls under way end as not done or unknown, later ones with an <see cref="ObjectDisposedException"/>.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposedFlag, 1) != 0)
        {
            return;
        }

        await _closingTokenSource.CancelAsync().ConfigureAwait(false);
        var sessions = await StreamPool.CloseAndGetSessionIdsAsync().ConfigureAwait(false);
        await UnaryInvoker.CloseSessionsAsync([.. sessions, WriteInvoker.SessionId]).ConfigureAwait(false);
        await ConnectionManager.DisposeAsync().ConfigureAwait(false);
        _settings.ClientCertificate?.Dispose();
        _closingTokenSource.Dispose();
    }

    /// <summary>
    /// Closes the connection at once; calls end as in <see cref="DisposeAsync"/>, which is better where it is possible.
    /// </summary>
    /// <remarks>The client's sessions are left to end by themselves after a day.</remarks>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposedFlag, 1) != 0)
        {
            return;
        }

        _closingTokenSource.Cancel();
        StreamPool.Close();
        ConnectionManager.Close();
        _settings.ClientCertificate?.Dispose();
        _closingTokenSource.Dispose();
    }

    /// <summary>Puts a request on its way. Whatever is wrong is told by the request's task.</summary>
    internal PendingRequest EnqueueNextIdRequest(
        RemoteSequence sequence,
        int count,
        string? idempotencyKey,
        CancellationToken cancellationToken
    ) => EnqueueRequest(sequence.Name, sequence.MustExist, count, payload: null, idempotencyKey, cancellationToken);

    /// <summary>
    /// Puts messages on their way, or documents that want numbers, in the place of a request for ids.
    /// </summary>
    internal PendingRequest EnqueuePayloadRequest(
        string topic,
        bool mustExist,
        IMessage payload,
        string? idempotencyKey,
        CancellationToken cancellationToken
    ) => EnqueueRequest(topic, mustExist, count: 1, payload, idempotencyKey, cancellationToken);

    private PendingRequest EnqueueRequest(
        string name,
        bool mustExist,
        int count,
        IMessage? payload,
        string? idempotencyKey,
        CancellationToken cancellationToken
    )
    {
        var request = _requestPool.Rent();
        var now = _settings.Clock.GetTimestamp();
        request.Initialize(
            name,
            count,
            payload,
            idempotencyKey,
            mustExist,
            now,
            now + _settings.CallTimeoutInTimestampTicks,
            cancellationToken
        );
        if (_disposedFlag != 0)
        {
            request.SetException(new ObjectDisposedException(typeof(OrdoClient).FullName));
        }
        else if (cancellationToken.IsCancellationRequested)
        {
            request.SetException(
                new OperationCanceledException(
                    "The token was cancelled before the request had left: nothing was done.",
                    cancellationToken
                )
            );
        }
        else
        {
            StreamPool.SubmitRequest(request);
        }

        return request;
    }
}
