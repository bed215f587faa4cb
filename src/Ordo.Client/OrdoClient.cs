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
public sealed class OrdoClient : IOrdoClient, IReplicaOwner, IDisposable
{
    private readonly ClientSettings _settings;
    private readonly RequestPool _pool = new();
    private readonly CancellationTokenSource _closing = new();
    private int _disposed;

    /// <summary>Makes a client; nothing is sent before its first call.</summary>
    /// <param name="options">
    /// Where the cluster is, and how long to try; null for what <c>ordo up</c> starts on this machine.
    /// </param>
    /// <param name="loggers">Where it tells of connections made and lost; null for nowhere.</param>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public OrdoClient(OrdoClientOptions? options = null, ILoggerFactory? loggers = null)
        : this(ClientSettings.Of(options ?? new OrdoClientOptions(), TimeProvider.System, Random.Shared), loggers) { }

    internal OrdoClient(ClientSettings settings, ILoggerFactory? loggers = null)
    {
        _settings = settings;
        Links = new MemberLinks(
            settings,
            (ILogger?)loggers?.CreateLogger<OrdoClient>() ?? NullLogger.Instance,
            _closing.Token
        );
        Lanes = new LaneSet(Links, settings, _closing.Token);
        Calls = new Calls(Links, settings, _closing.Token);
        Writes = new SessionWrites(Calls);
    }

    internal MemberLinks Links { get; }
    internal LaneSet Lanes { get; }
    internal Calls Calls { get; }
    internal SessionWrites Writes { get; }
    internal ReplicaRegistry Replicas { get; } = new();

    ReplicaRegistry IReplicaOwner.Replicas => Replicas;

    /// <inheritdoc/>
    public ISequence Sequence(string name, bool mustExist = false)
    {
        Limits.CheckName(name);
        return new RemoteSequence(this, name, mustExist);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        ReadLevel read = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListRequest { Level = (Protocol.V1.ReadLevel)read };
        ListReply page;
        do
        {
            page = await Calls
                .ReadAsync(
                    static (member, request, options) => member.Sequences.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var sequence in page.Sequences)
            {
                yield return Answers.InfoOf(sequence);
            }

            request.After = page.Sequences.LastOrDefault()?.Name ?? "";
        } while (page.Sequences.Count == Limits.ListPage);
    }

    /// <inheritdoc/>
    public ITopic Topic(string name, bool mustExist = false)
    {
        Limits.CheckName(name, "topic");
        return new RemoteTopic(this, name, mustExist);
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        ReadLevel read = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ListRequest { Level = (Protocol.V1.ReadLevel)read };
        ListTopicsReply page;
        do
        {
            page = await Calls
                .ReadAsync(
                    static (member, request, options) => member.Topics.ListAsync(request, options),
                    request,
                    cancellationToken
                )
                .ConfigureAwait(false);
            foreach (var topic in page.Topics)
            {
                yield return Answers.InfoOf(topic);
            }

            request.After = page.Topics.LastOrDefault()?.Name ?? "";
        } while (page.Topics.Count == Limits.ListPage);
    }

    /// <inheritdoc/>
    public async Task<ClusterInfo> DescribeClusterAsync(CancellationToken cancellationToken = default) =>
        Answers.ClusterOf(
            await Calls.ReadAsync(Calls.Describe, new DescribeRequest(), cancellationToken).ConfigureAwait(false)
        );

    /// <summary>Closes the connection and ends the client's sessions.</summary>
    /// <remarks>
    /// Calls under way end as not done or unknown, later ones with an <see cref="ObjectDisposedException"/>.
    /// </remarks>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        await _closing.CancelAsync().ConfigureAwait(false);
        var sessions = await Lanes.CloseAsync().ConfigureAwait(false);
        await Calls.EndSessionsAsync([.. sessions, Writes.Session]).ConfigureAwait(false);
        await Links.DisposeAsync().ConfigureAwait(false);
        _settings.Certificate?.Dispose();
        _closing.Dispose();
    }

    /// <summary>
    /// Closes the connection at once; calls end as in <see cref="DisposeAsync"/>, which is better where it is possible.
    /// </summary>
    /// <remarks>The client's sessions are left to end by themselves after a day.</remarks>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        _closing.Cancel();
        Lanes.Close();
        Links.Close();
        _settings.Certificate?.Dispose();
        _closing.Dispose();
    }

    /// <summary>Puts a request on its way. Whatever is wrong is told by the request's task.</summary>
    internal PendingNext Next(RemoteSequence sequence, int count, string? key, CancellationToken cancellation) =>
        Ask(sequence.Name, sequence.MustExist, count, messages: null, key, cancellation);

    /// <summary>
    /// Puts messages on their way, or documents that want numbers, in the place of a request for ids.
    /// </summary>
    internal PendingNext Publish(
        string topic,
        bool mustExist,
        IMessage messages,
        string? key,
        CancellationToken cancellation
    ) => Ask(topic, mustExist, count: 1, messages, key, cancellation);

    private PendingNext Ask(
        string name,
        bool mustExist,
        int count,
        IMessage? messages,
        string? key,
        CancellationToken cancellation
    )
    {
        var request = _pool.Rent();
        var now = _settings.Clock.GetTimestamp();
        request.Start(name, count, messages, key, mustExist, now, now + _settings.TimeoutTicks, cancellation);
        if (_disposed != 0)
        {
            request.Fail(new ObjectDisposedException(typeof(OrdoClient).FullName));
        }
        else if (cancellation.IsCancellationRequested)
        {
            request.Fail(
                new OperationCanceledException(
                    "The token was cancelled before the request had left: nothing was done.",
                    cancellation
                )
            );
        }
        else
        {
            Lanes.Add(request);
        }

        return request;
    }
}
