using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Keeps the one connection that all calls of a client share, and replaces it when it fails.</summary>
/// <remarks>It connects only on demand, so an idle client does not poll a cluster that is down.</remarks>
internal sealed class MemberConnectionManager : IAsyncDisposable
{
    // How long a fail-fast call, such as a health check, may wait for the next connection attempt. This is longer than
    // the delay before the first reconnection, so a single lost connection does not fail the call.
    private static readonly TimeSpan MaxConnectDelayBeforeFailFast = TimeSpan.FromMilliseconds(50);

    private readonly ClientSettings _settings;
    private readonly IClientTransport _transport;
    private readonly CancellationToken _clientClosingToken;
    private readonly ClusterBinding _cluster;
    private readonly KnownMembers _members;
    private readonly OpenConnections _connections;
    private readonly MemberConnector _connector;
    private readonly MemberStatusReader _statusReader;
    private readonly LeaderFollower _leaderFollower;
    private readonly SilentMemberInquirer _inquirer;
    private readonly Lock _lock = new();
    private Task<MemberConnection?>? _connectTask;

    public MemberConnectionManager(
        ClientSettings settings,
        IClientTransport transport,
        ILogger logger,
        CancellationToken closingToken
    )
    {
        _clientClosingToken = closingToken;
        _settings = settings;
        _transport = transport;
        _cluster = new ClusterBinding(settings);
        _members = new KnownMembers(settings, logger);
        _connections = new OpenConnections(_members, logger, closingToken);
        var dialer = new MemberDialer(settings, transport, _cluster, CreateStallDetector);
        _connector = new MemberConnector(settings, transport, dialer, _members, _cluster, logger, closingToken);
        _statusReader = new MemberStatusReader(settings, dialer, _connections, _cluster, closingToken);

        // The client moves only to its configured endpoints, and therefore never bypasses a proxy.
        var canMove = transport.SupportsFailover && _members.ConfiguredEndpoints.Count > 1;
        var targets = canMove ? _members.ConfiguredEndpoints : [];
        _leaderFollower = new LeaderFollower(settings, targets, _connections, _statusReader, logger);
        _inquirer = new SilentMemberInquirer(targets, _connections, _statusReader, logger);
    }

    /// <inheritdoc cref="ClusterBinding.Id"/>
    public string? ClusterId => _cluster.Id;

    /// <summary>Why the last connection failed. This text is included in timeout errors.</summary>
    public string LastFailureMessage =>
        _members.LastFailureMessage
        ?? (
            CurrentConnection is null
                ? "The first attempt to connect has not completed."
                : "The member has not answered earlier requests yet."
        );

    /// <inheritdoc cref="KnownMembers.ConnectFailures"/>
    public IReadOnlyDictionary<Uri, MemberCallException> ConnectFailures => _members.ConnectFailures;

    /// <inheritdoc cref="IClientTransport.SupportsFailover"/>
    public bool SupportsFailover => _transport.SupportsFailover;

    public MemberConnection? CurrentConnection => _connections.Current;

    /// <inheritdoc cref="ClusterBinding.UninitializedCluster"/>
    public Cluster? UninitializedCluster => _cluster.UninitializedCluster;

    /// <inheritdoc cref="KnownMembers.CertificateTrustError"/>
    public OrdoException? CertificateTrustError => _members.CertificateTrustError;

    /// <summary>
    /// The error that permanently keeps this client from using any member, or null if a retry can still succeed.
    /// </summary>
    public OrdoException? PermanentError =>
        _transport.ShutdownReason is { } reason ? new OrdoUnavailableException(reason) : _cluster.MismatchError;

    /// <summary>The error for new calls while a test has switched the member off. Otherwise, null.</summary>
    public OrdoUnavailableException? SwitchedOffError =>
        _transport.IsSwitchedOff ? new("The member is unavailable, because the test set IsAvailable to false.") : null;

    /// <summary>
    /// Whether the client is connected, or may soon try to connect. It is false while every known member belongs to
    /// another cluster or has a long backoff.
    /// </summary>
    public bool IsConnectedOrCanTrySoon =>
        CurrentConnection is not null || _members.SelectNext()?.Delay < MaxConnectDelayBeforeFailFast;

    /// <summary>Returns the connection, or makes one attempt to connect after the required backoff.</summary>
    /// <returns>Null if the attempt failed, the client is closing, or there is a permanent error.</returns>
    public ValueTask<MemberConnection?> TryGetOrCreateConnectionAsync()
    {
        if (PermanentError is not null)
        {
            return default;
        }

        lock (_lock)
        {
            if (CurrentConnection is { } connection)
            {
                return new ValueTask<MemberConnection?>(connection);
            }

            if (_clientClosingToken.IsCancellationRequested)
            {
                return default;
            }

            if (_connectTask is null or { IsCompleted: true })
            {
                _connectTask = DetachedExecutionContext.RunAsync(ConnectAsync);
            }

            return new ValueTask<MemberConnection?>(_connectTask);
        }
    }

    /// <summary>Makes one attempt of a call if the client is connected. Returns null unless it succeeds.</summary>
    public Task<TReply?> TryCallAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        CurrentConnection?.Channel.TryCallAsync(method, request, timeout, cancellationToken)
        ?? Task.FromResult<TReply?>(default);

    /// <inheritdoc cref="OpenConnections.Disconnect"/>
    public void Disconnect(MemberConnection connection, string reason) => _connections.Disconnect(connection, reason);

    /// <inheritdoc cref="SilentMemberInquirer.AskAbout"/>
    public void AskAboutSilentMember(MemberConnection silent)
    {
        if (!silent.IsExtra)
        {
            _inquirer.AskAbout(silent);
        }
    }

    /// <inheritdoc cref="KnownMembers.GetAddresses"/>
    public List<Uri> GetKnownAddresses() => _members.GetAddresses();

    /// <inheritdoc cref="KnownMembers.Learn"/>
    public void LearnMembers(Uri source, Cluster description) => _members.Learn(source, description);

    /// <summary>
    /// Records that a member has completed one or more writes, which resets its backoff. Starts to look for the leader
    /// if that is due.
    /// </summary>
    public void ReportWriteSuccess(MemberConnection connection)
    {
        lock (_lock)
        {
            if (!connection.HasWritten)
            {
                connection.HasWritten = true;
                _members.RecordSuccess(connection.Address);
            }
        }

        _leaderFollower.OnWritesCompleted();
    }

    /// <summary>Records that a member has served a read, which resets its backoff.</summary>
    public void ReportReadSuccess(MemberConnection connection)
    {
        lock (_lock)
        {
            connection.ReadFailures = default;
            _members.RecordSuccess(connection.Address);
        }
    }

    /// <summary>
    /// Records that a member could not serve a read. After several such replies, the client leaves it.
    /// </summary>
    public void ReportUnavailableRead(MemberConnection connection)
    {
        bool mustLeave;
        lock (_lock)
        {
            var now = _settings.ElapsedSinceCreation;
            connection.ReadFailures = connection.ReadFailures.Add(now);
            mustLeave = SupportsFailover && connection.ReadFailures.HasLasted(FailureStreak.MinDuration, now);
        }

        if (mustLeave)
        {
            Disconnect(connection, FailureStreak.Description);
        }
    }

    /// <summary>Closes all connections. The closing token must be canceled, so that no attempt can start.</summary>
    public async ValueTask DisposeAsync()
    {
        Task connectTask;
        lock (_lock)
        {
            connectTask = _connectTask ?? Task.CompletedTask;
        }

        await connectTask.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _connections.CloseAll();
        await Task.WhenAll(_leaderFollower.WhenIdleAsync(), _inquirer.WhenIdleAsync())
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<MemberConnection?> ConnectAsync()
    {
        if (await _connector.TryConnectAsync().ConfigureAwait(false) is not { } connection)
        {
            return null;
        }

        // Without the lock, a caller could see no connection, then see this task completed, and connect a second time.
        lock (_lock)
        {
            _connections.Current = connection;
        }

        _connections.CloseOther(connection.Address);
        return connection;
    }

    private StallDetector CreateStallDetector(MemberConnection connection) =>
        new(
            _settings,
            () => connection.Channel.ReadCount,
            () => _statusReader.TryGetClusterAsync(connection, Timeout.InfiniteTimeSpan),
            () => AskAboutSilentMember(connection),
            reason => Disconnect(connection, reason)
        );
}
