using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Client.Connections;
using Ordo.Client.Declarations;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>The client of an Ordo cluster.</summary>
/// <remarks>
/// On its first call, the client connects to one member and discovers the others. If that member fails, the client
/// resends its pending requests to another member. The cluster deduplicates them, so each takes effect at most once.
/// Embedded members and <c>Ordo.Testing</c> also use this class, with an in-process connection.
/// </remarks>
/// <example>
/// <code>
/// await using var client = new OrdoClient(new OrdoClientOptions { Endpoints = ["127.0.0.1:7410"] });
/// long id = await client.GetSequence("tickets").NextAsync();
/// </code>
/// </example>
public sealed class OrdoClient : IOrdoClient, IDisposable
{
    private readonly CancellationTokenSource _closingTokenSource = new();

    /// <summary>The token of the source above, which cannot provide it after its disposal.</summary>
    private readonly CancellationToken _closing;
    private int _disposedFlag;

    /// <summary>Creates a client that connects over the network. It sends nothing before its first call.</summary>
    /// <param name="options">
    /// The endpoints and timeouts, or null for the cluster that <c>ordo up</c> starts on this machine.
    /// </param>
    /// <param name="loggerFactory">Receives log entries about connections, or null for no logging.</param>
    /// <exception cref="ArgumentException">An option is outside its limits.</exception>
    public OrdoClient(OrdoClientOptions? options = null, ILoggerFactory? loggerFactory = null)
        : this(
            ClientSettings.FromOptions(
                options ?? new OrdoClientOptions(),
                ClientClock.Default,
                Random.Shared,
                loggerFactory?.CreateLogger<OrdoClient>()
            ),
            loggerFactory
        ) { }

    internal OrdoClient(ClientSettings settings, ILoggerFactory? loggerFactory = null)
        : this(settings, new NetworkTransport(settings), loggerFactory) { }

    internal OrdoClient(ClientSettings settings, IClientTransport transport, ILoggerFactory? loggerFactory = null)
    {
        Settings = settings;
        _closing = _closingTokenSource.Token;
        Logger = (ILogger?)loggerFactory?.CreateLogger<OrdoClient>() ?? NullLogger.Instance;
        ConnectionManager = new MemberConnectionManager(settings, transport, Logger, _closing);
        ReadInvoker = new ReadInvoker(ConnectionManager, settings, _closing);
        WriteInvoker = new WriteInvoker(ConnectionManager, settings, _closing);
        StreamInvoker = new ServerStreamInvoker(ReadInvoker, ConnectionManager, settings);
        LongPollInvoker = new LongPollInvoker(ReadInvoker, settings);
        MessageWaits = new MessageWaitLimit(transport);
        Leases = new LeasePool(ReadInvoker, WriteInvoker, ConnectionManager, transport, settings, Logger, _closing);
        Initializer = new InitializationInvoker(ReadInvoker, transport, settings, _closing);
        Admin = new OrdoAdmin(this);
    }

    /// <inheritdoc/>
    public IOrdoAdmin Admin { get; }

    internal ILogger Logger { get; }

    internal ClientSettings Settings { get; }

    internal ServerStreamInvoker StreamInvoker { get; }

    internal MemberConnectionManager ConnectionManager { get; }
    internal ReadInvoker ReadInvoker { get; }
    internal WriteInvoker WriteInvoker { get; }
    internal LongPollInvoker LongPollInvoker { get; }

    internal MessageWaitLimit MessageWaits { get; }

    internal InitializationInvoker Initializer { get; }

    internal LeasePool Leases { get; }

    /// <summary>The sequences and topics that the application has declared, or null if there are none.</summary>
    internal DeclarationService? Declarations { get; init; }

    /// <summary>Connects to a member now, and fails early if none is reachable.</summary>
    /// <remarks>
    /// Calling this method is optional, because the client connects on demand. Use it in an interactive tool to report
    /// an unreachable cluster quickly. Other calls keep retrying until their timeout expires.
    /// </remarks>
    /// <param name="retryFor">
    /// How long to keep trying after the first failure, while no endpoint accepts a connection. Each endpoint is tried
    /// at least once.
    /// </param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>A task that completes when a member has answered. The cluster may still lack a quorum.</returns>
    /// <exception cref="OrdoUnavailableException">No member is reachable.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The credentials are invalid, or the members belong to another cluster.
    /// </exception>
    public Task ConnectAsync(TimeSpan retryFor, CancellationToken cancellationToken = default) =>
        InitialConnection.ConnectAsync(ReadInvoker, ConnectionManager, Settings, retryFor, cancellationToken);

    /// <inheritdoc/>
    public ISequence GetSequence(string name, bool mustExist = false)
    {
        ClientLimits.CheckName(name);
        return new SequenceHandle(this, name, mustExist);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<SequenceInfo> ListSequencesAsync(
        string? prefix = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        ReadInvoker.ListAsync(
            static (member, request, call) => member.Sequences.ListSequencesAsync(request, call),
            after => new ListSequencesRequest
            {
                After = after,
                Prefix = prefix ?? "",
                ReadLevel = readLevel.ToProto(),
            },
            static page => (page.Sequences.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

    /// <inheritdoc/>
    public ITopic GetTopic(string name, bool mustExist = false)
    {
        ClientLimits.CheckName(name, "topic");
        return new TopicHandle(this, name, mustExist);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<TopicInfo> ListTopicsAsync(
        string? prefix = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        ReadInvoker.ListAsync(
            static (member, request, call) => member.Topics.ListTopicsAsync(request, call),
            after => new ListTopicsRequest
            {
                After = after,
                Prefix = prefix ?? "",
                ReadLevel = readLevel.ToProto(),
            },
            static page => (page.Topics.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

    /// <inheritdoc/>
    public ILock GetLock(string name, LockOptions? options = null)
    {
        options ??= new LockOptions();
        ClientLimits.CheckName(name, "lock");
        ClientLimits.CheckLockOptions(options);
        return new LockHandle(this, name, options);
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<LockInfo> ListLocksAsync(
        string? prefix = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        ReadInvoker.ListAsync(
            static (member, request, call) => member.Locks.ListLocksAsync(request, call),
            after => new ListLocksRequest
            {
                After = after,
                Prefix = prefix ?? "",
                ReadLevel = readLevel.ToProto(),
            },
            static page => (page.Locks.Select(ProtocolMapper.ToModel), page.NextAfter),
            cancellationToken
        );

    /// <inheritdoc/>
    public INode GetNode(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return new NodeHandle(this, path, fence: null);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<NodeResult>> CommitAsync(
        IReadOnlyList<NodeOperation> operations,
        LockFence? fence = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(operations);
        var request = new CommitRequest
        {
            Operations = { operations.Select(operation => operation.Message) },
            Fence = fence?.ToProto(),
        };
        ClientLimits.CheckTreeWrite(request);
        var reply = await WriteInvoker
            .InvokeAsync(
                static (member, request, call) => member.Tree.CommitAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return [.. reply.Results.Select(ProtocolMapper.ToModel)];
    }

    /// <inheritdoc/>
    public async Task<ClusterInfo> GetClusterAsync(CancellationToken cancellationToken = default) =>
        ProtocolMapper.ToModel(
            await ReadInvoker
                .InvokeReadAsync(ReadInvoker.GetClusterRpc, new GetClusterRequest(), cancellationToken)
                .ConfigureAwait(false)
        );

    /// <summary>Closes the client's session, its unused leases and its connection.</summary>
    /// <remarks>
    /// Pending calls end with <see cref="OrdoUnavailableException"/> or <see cref="OrdoOutcomeUnknownException"/>.
    /// Later calls throw <see cref="ObjectDisposedException"/>. Locks that are still held are lost. Others can get them
    /// only after their TTL, so release them first.
    /// </remarks>
    /// <returns>
    /// A task that completes when the client is closed. It waits at most half a second for the cluster.
    /// </returns>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposedFlag, 1) != 0)
        {
            return;
        }

        WriteInvoker.Close();
        await _closingTokenSource.CancelAsync().ConfigureAwait(false);
        Leases.MarkAllLost();
        await ReleaseResourcesAsync().ConfigureAwait(false);
    }

    /// <summary>Works like <see cref="DisposeAsync"/>, but blocks the calling thread.</summary>
    /// <remarks>
    /// It waits at most half a second. If the cluster or the thread pool is slower, the client finishes closing in the
    /// background.
    /// </remarks>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposedFlag, 1) != 0)
        {
            return;
        }

        WriteInvoker.Close();
        _closingTokenSource.Cancel();
        Leases.MarkAllLost();

        // Unlike the task itself, the result of WhenAny never throws.
        var released = Task.WhenAny(DetachedExecutionContext.RunAsync(ReleaseResourcesAsync));
#pragma warning disable VSTHRD002, RS0030 // A timer could not end this wait while the thread pool is starved.
        released.Wait(Settings.CloseSessionTimeout, CancellationToken.None);
#pragma warning restore VSTHRD002, RS0030
    }

    private async Task ReleaseResourcesAsync()
    {
        await WriteInvoker.StreamLoopTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(CloseSessionAsync(), Leases.CloseUnusedAsync())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ConnectionManager.DisposeAsync().ConfigureAwait(false);
        if (Settings.OwnsCertificate)
        {
            Settings.ClientCertificate?.Dispose();
        }

        _closingTokenSource.Dispose();
    }

    /// <summary>Makes one brief attempt to close the client's session, without disposing of the client.</summary>
    internal Task CloseSessionAsync() =>
        ReadInvoker.SendClosingRequestsAsync<DeleteSessionRequest>(
            static (member, request, options) => member.Sessions.DeleteSessionAsync(request, options),
            WriteInvoker.SessionId is > 0 and var id ? [new() { Id = id }] : []
        );

    /// <summary>Starts a write that the stream can carry. Any failure is reported through the returned task.</summary>
    /// <param name="declaration">The declaration that the cluster must confirm first, or null.</param>
    internal ValueTask<TResult> ExecuteAsync<TResult>(
        IMessage request,
        Func<ReplyShare, TResult> toResult,
        DeclarationState? declaration,
        CancellationToken cancellationToken
    )
    {
        var caller = new WaitingCaller<TResult>(request, toResult, Settings.CallTimeout, cancellationToken)
        {
            UnaryCall = Settings.UseSessions ? null : WriteInvoker.Bind(request),
        };
        if (declaration is { IsConfirmed: false } && _disposedFlag == 0)
        {
            _ = Declarations!.EnsureStartedAsync();
            _ = SubmitAfterDeclarationAsync(caller, declaration);
        }
        else
        {
            WriteInvoker.Submit(caller);
        }

        return caller.Task;
    }

    private async Task SubmitAfterDeclarationAsync<TResult>(WaitingCaller<TResult> caller, DeclarationState declaration)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(caller.CancellationToken, _closing);
        await declaration.WaitAsync(Settings.CallTimeout, Settings.Clock, abort.Token).ConfigureAwait(false);

        // After a cancellation or disposal, Submit fails the call without sending its request.
        if (!abort.IsCancellationRequested && declaration.GetFailure() is { } failure)
        {
            caller.Fail(failure);
            return;
        }

        // The timeout starts only now. A request that is sent just before its deadline would get an unknown outcome.
        WriteInvoker.Submit(caller);
    }
}
