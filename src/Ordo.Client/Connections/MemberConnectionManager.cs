using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Keeps the one connection that all calls of a client share, and replaces it when it fails.</summary>
/// <remarks>It connects only on demand, so an idle client does not poll a cluster that is down.</remarks>
internal sealed partial class MemberConnectionManager : IAsyncDisposable
{
    // How long a fail-fast call, such as a health check, may wait for the next connection attempt. This is longer than
    // the delay before the first reconnection, so a single lost connection does not fail the call.
    private static readonly TimeSpan MaxConnectDelayBeforeFailFast = TimeSpan.FromMilliseconds(50);

    private readonly ClientSettings _settings;
    private readonly IClientTransport _transport;
    private readonly ILogger _logger;
    private readonly MemberSelector _memberSelector;
    private readonly HostConnector _hostConnector;
    private readonly HashSet<Uri> _configuredEndpoints;
    private readonly Lock _lock = new();
    private readonly CancellationToken _clientClosingToken;
    private readonly ConcurrentDictionary<Uri, MemberCallException> _connectFailures = [];
    private volatile MemberConnection? _currentConnection;
    private Task<MemberConnection?>? _connectTask;
    private volatile string? _clusterId;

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
        _logger = logger;
        _clusterId = settings.ClusterId?.ToString();
        _memberSelector = new MemberSelector(settings.Random, settings.MaxBackoff);
        _hostConnector = new HostConnector(settings.Clock) { AttemptDelay = settings.ConnectionAttemptDelay };
        _configuredEndpoints = [.. settings.Endpoints];
        foreach (var address in settings.Endpoints)
        {
            _memberSelector.AddMember(address);
        }
    }

    /// <summary>
    /// The ID that every request carries. Unless it is configured, it is null until the first member has answered.
    /// </summary>
    public string? ClusterId => _clusterId;

    /// <summary>Why the last connection failed. This text is included in timeout errors.</summary>
    public string LastFailureMessage
    {
        get =>
            field
            ?? (
                _currentConnection is null
                    ? "The first attempt to connect has not completed."
                    : "The member has not answered earlier requests yet."
            );
        private set;
    }

    /// <summary>The members whose latest connection attempt failed, and why.</summary>
    public IReadOnlyDictionary<Uri, MemberCallException> ConnectFailures => _connectFailures.ToArray().ToDictionary();

    /// <inheritdoc cref="IClientTransport.SupportsFailover"/>
    public bool SupportsFailover => _transport.SupportsFailover;

    public MemberConnection? CurrentConnection => _currentConnection;

    /// <summary>
    /// The cluster status from the latest connection attempt, or null if that member belongs to a cluster. The client
    /// does not stay connected to a member without a cluster. It returns this saved reply when the application asks for
    /// the status.
    /// </summary>
    public Cluster? UninitializedCluster { get; private set; }

    /// <summary>
    /// The error that every call gets if the endpoints belong to several clusters or to the wrong cluster. Null if the
    /// client has found no such mismatch.
    /// </summary>
    public OrdoRejectedException? ClusterMismatchError { get; private set; }

    /// <summary>
    /// The error for calls while TLS or authentication keeps failing at every member. Otherwise, null.
    /// </summary>
    public OrdoException? CertificateTrustError { get; private set; }

    /// <summary>
    /// The error that permanently keeps this client from using any member, or null if a retry can still succeed.
    /// </summary>
    public OrdoException? PermanentError =>
        _transport.ShutdownReason is { } reason ? new OrdoUnavailableException(reason) : ClusterMismatchError;

    /// <summary>The error for new calls while a test has switched the member off. Otherwise, null.</summary>
    public OrdoUnavailableException? SwitchedOffError =>
        _transport.IsSwitchedOff ? new("The member is unavailable, because the test set IsAvailable to false.") : null;

    /// <summary>
    /// Whether the client is connected, or may soon try to connect. It is false while every known member belongs to
    /// another cluster or has a long backoff.
    /// </summary>
    public bool IsConnectedOrCanTrySoon
    {
        get
        {
            lock (_lock)
            {
                return _currentConnection is not null
                    || (
                        _memberSelector.SelectNext(_settings.ElapsedSinceCreation) is { } next
                        && next.Delay < MaxConnectDelayBeforeFailFast
                    );
            }
        }
    }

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
            if (_currentConnection is { } connection)
            {
                return new ValueTask<MemberConnection?>(connection);
            }

            if (_clientClosingToken.IsCancellationRequested)
            {
                return default;
            }

            if (_connectTask is null or { IsCompleted: true })
            {
                _connectTask = DetachedExecutionContext.RunAsync(ConnectToNextMemberAsync);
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

    /// <summary>Closes a failed connection. Further reports about the same connection are ignored.</summary>
    public void Disconnect(MemberConnection connection, string reason)
    {
        lock (_lock)
        {
            if (_currentConnection == connection)
            {
                _currentConnection = null;
            }
            else if (_otherConnections.GetValueOrDefault(connection.Address) == connection)
            {
                _otherConnections.Remove(connection.Address);
            }
            else
            {
                return;
            }

            _memberSelector.RecordDisconnect(connection.Address, _settings.ElapsedSinceCreation);
            LastFailureMessage = $"{FormatAddress(connection.Address)}: {reason}";
        }

        LogConnectionLost(FormatAddress(connection.Address), reason);
        connection.Channel.Abort(reason);
    }

    /// <summary>Records that a member has served a read, which resets its backoff.</summary>
    public void ReportReadSuccess(MemberConnection connection)
    {
        lock (_lock)
        {
            connection.ReadFailures = default;
            _memberSelector.RecordSuccess(connection.Address);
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
        List<MemberConnection?> connections;
        Task[] inquiries;
        lock (_lock)
        {
            connections = [_currentConnection, .. _otherConnections.Values];
            inquiries = [_leaderCheck, .. _inquiries.Values];
            _otherConnections.Clear();
            _currentConnection = null;
        }

        connections.ForEach(connection => connection?.Channel.Dispose());
        await Task.WhenAll(inquiries).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task<MemberConnection?> ConnectToNextMemberAsync()
    {
        (Uri Address, TimeSpan Delay)? choice;
        lock (_lock)
        {
            choice = _memberSelector.SelectNext(_settings.ElapsedSinceCreation);
        }

        if (choice is not { } next)
        {
            return null;
        }

        try
        {
            await Task.Delay(next.Delay, _settings.Clock, _clientClosingToken).ConfigureAwait(false);
            var connection = _transport.SupportsFailover
                ? await ConnectToFirstResponsiveMemberAsync(next.Address).ConfigureAwait(false)
                : ConnectToOnlyMember(next.Address);
            lock (_lock)
            {
                _currentConnection = connection;
            }

            if (connection is not null)
            {
                CloseOtherConnection(connection.Address);
            }

            return connection;
        }
        catch (OperationCanceledException) when (_clientClosingToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>
    /// Connects without a cluster ID, because this transport always reaches the same member.
    /// </summary>
    private MemberConnection? ConnectToOnlyMember(Uri address)
    {
        try
        {
            return new MemberConnection(address, new MemberChannel(_transport.Connect(address), _settings.Clock));
        }
        catch (MemberCallException failure)
        {
            RecordConnectFailure(address, failure.Message);
            return null;
        }
    }

    /// <summary>Connects to a member. Only while an attempt is pending does it try the others as well.</summary>
    private async Task<MemberConnection?> ConnectToFirstResponsiveMemberAsync(Uri first)
    {
        List<Uri> members;
        lock (_lock)
        {
            members = [first, .. _memberSelector.GetAvailable(_settings.ElapsedSinceCreation).Except([first])];
        }

        var race = new ConnectionRace<Uri, OpenedConnection>(
            members,
            (address, token) => OpenAsync(address, _settings.ConnectTimeout, token),
            _settings.ConnectionAttemptDelay,
            _settings.Clock,
            _clientClosingToken
        );
        await using var raceScope = race.ConfigureAwait(false);
        MemberConnection? connection;
        do
        {
            var (address, attempt) = await race.WaitForNextAsync().ConfigureAwait(false);
            connection = await CompleteAttemptAsync(address, attempt).ConfigureAwait(false);
        } while (connection is null && race.HasPendingAttempts && ClusterMismatchError is null);

        return connection;
    }

    /// <summary>
    /// Connects to the first IP address of a member that returns the cluster status. A TCP handshake is not enough,
    /// because the kernel completes it for a frozen process too.
    /// </summary>
    /// <param name="timeout">The time limit for resolving the name, and for each IP address.</param>
    /// <exception cref="MemberCallException">No address returned the status.</exception>
    private async Task<OpenedConnection> OpenAsync(Uri address, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            var host = new DnsEndPoint(address.IdnHost, address.Port);
            var addresses = await _settings
                .ResolveHost(host.Host, cancellationToken)
                .WaitAsync(timeout, _settings.Clock, cancellationToken)
                .ConfigureAwait(false);
            return await _hostConnector
                .ConnectAsync(host, addresses, OpenAtAsync, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is SocketException or TimeoutException)
        {
            var reason = failure is TimeoutException ? "The lookup of the host name timed out." : failure.Message;
            throw new MemberCallException(StatusCode.Unavailable, reason, failure) { WasRequestSent = false };
        }

        async Task<OpenedConnection> OpenAtAsync(IPEndPoint endPoint, CancellationToken attemptToken)
        {
            var channel = new MemberChannel(_transport.Connect(address, endPoint), _settings.Clock, AddClusterId);
            try
            {
                var status = await channel
                    .CallUnaryAsync(ReadInvoker.GetClusterRpc, new(), timeout, attemptToken)
                    .ConfigureAwait(false);
                var connection = new MemberConnection(address, channel)
                {
                    EndPoint = endPoint,
                    MemberId = status.Responder,
                };
                channel.StallDetector = new StallDetector(
                    _settings,
                    () => channel.ReadCount,
                    () => TryGetClusterAsync(connection, Timeout.InfiniteTimeSpan),
                    () => AskAboutSilentMember(connection),
                    reason => Disconnect(connection, reason)
                );
                return new OpenedConnection(connection, status);
            }
            catch
            {
                channel.Dispose();
                throw;
            }
        }
    }

    /// <summary>Returns the connection of an attempt if its member is usable, and otherwise closes it.</summary>
    private async Task<MemberConnection?> CompleteAttemptAsync(Uri address, Task<OpenedConnection> attempt)
    {
        UninitializedCluster = null;
        OpenedConnection opened;
        try
        {
            opened = await attempt.ConfigureAwait(false);
        }
        catch (MemberCallException failure) when (failure.IsClusterMismatch)
        {
            ExcludeMember(address, failure.Message);
            return null;
        }
        catch (MemberCallException failure)
        {
            _connectFailures[address] = failure;
            RecordConnectFailure(address, failure.Message, failure);
            return null;
        }

        _connectFailures.TryRemove(address, out _);
        if (await AcceptClusterAsync(address, opened.Status).ConfigureAwait(false) is { } reason)
        {
            opened.Dispose();
            RecordConnectFailure(address, reason);
            return null;
        }

        LearnMembers(address, opened.Status);
        OrdoClientTelemetry.RecordConnectionOpened(FormatAddress(address));
        LogConnected((int)opened.Status.Responder, FormatAddress(address));
        return opened.Connection;
    }

    /// <summary>Adopts the ID of the first cluster that answers. Returns why the member is unusable, or null.</summary>
    private async Task<string?> AcceptClusterAsync(Uri address, Cluster description)
    {
        if (!Guid.TryParse(description.Id, out var clusterId))
        {
            UninitializedCluster = description;
            return description.Backend?.Detail is { Length: > 0 } advice ? advice : "The member belongs to no cluster.";
        }

        if (_clusterId is not null)
        {
            return _clusterId == description.Id
                ? null
                : $"The member is in another cluster, and a proxy drops the header {MemberChannel.ClusterIdHeader}.";
        }

        // The members that this cluster lists are asked too. After a restore, the old cluster still lists the address
        // of the restored member.
        _clusterId = clusterId.ToString();
        var others = _configuredEndpoints.Where(endpoint => endpoint != address).ToList();
        var isInOtherCluster = await Task.WhenAll(others.Select(IsInOtherClusterAsync)).ConfigureAwait(false);
        if (others.Where((_, index) => isInOtherCluster[index]).FirstOrDefault() is { } other)
        {
            ClusterMismatchError = new OrdoRejectedException(
                OrdoErrorCode.ClusterMismatch,
                $"The endpoints belong to different clusters: {FormatAddress(address)} is in cluster {clusterId}, but "
                    + $"{FormatAddress(other)} is not. List the members of only one cluster. After a restore, "
                    + "disable the machines of the old cluster."
            );
        }

        return ClusterMismatchError?.Message;
    }

    /// <summary>Returns false if the endpoint does not answer quickly.</summary>
    private async Task<bool> IsInOtherClusterAsync(Uri address)
    {
        using var timeout = new CancellationTokenSource(_settings.ClusterIdCheckTimeout, _settings.Clock);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _clientClosingToken);
        try
        {
            using var opened = await OpenAsync(address, Timeout.InfiniteTimeSpan, abort.Token).ConfigureAwait(false);
            return false;
        }
        catch (Exception failure) when (failure is MemberCallException or OperationCanceledException)
        {
            return failure is MemberCallException { IsClusterMismatch: true };
        }
    }

    /// <summary>Stops using an address that belongs to another cluster.</summary>
    private void ExcludeMember(Uri address, string detail)
    {
        var reason = $"{FormatAddress(address)}: {detail}";
        lock (_lock)
        {
            LastFailureMessage = reason;
            _memberSelector.ExcludeMember(address);
            if (_memberSelector.AreAllMembersExcluded)
            {
                ClusterMismatchError = new OrdoRejectedException(OrdoErrorCode.ClusterMismatch, reason);
            }
        }

        LogClusterMismatch(reason);
    }

    private Metadata AddClusterId(Metadata headers)
    {
        if (_clusterId is { } clusterId)
        {
            headers.Add(MemberChannel.ClusterIdHeader, clusterId);
        }

        return headers;
    }

    /// <summary>Returns the configured and the discovered addresses.</summary>
    public List<Uri> GetKnownAddresses()
    {
        lock (_lock)
        {
            return [.. _memberSelector.Addresses];
        }
    }

    public void LearnMembers(Uri source, Cluster description)
    {
        lock (_lock)
        {
            foreach (var member in description.Members.Where(member => !member.Learner))
            {
                if (
                    MemberAddress.TryParse(member.Address, source, out var address)
                    && EndpointPolicy.Allows(address, _settings.Token is not null, _settings.AllowInsecureToken)
                )
                {
                    _memberSelector.AddMember(address);
                }
            }
        }
    }

    private void RecordConnectFailure(Uri address, string reason, MemberCallException? failure = null)
    {
        var isUntrusted = failure is { IsTlsFailure: true } or { IsAuthenticationFailure: true };
        lock (_lock)
        {
            _memberSelector.RecordFailure(address, _settings.ElapsedSinceCreation, isUntrusted);
            LastFailureMessage = $"{FormatAddress(address)}: {reason}";
            CertificateTrustError = _memberSelector.AreAllMembersUntrusted ? CreateTrustError(address, failure) : null;
        }

        LogUnreachable(FormatAddress(address), reason);
    }

    private OrdoException CreateTrustError(Uri address, MemberCallException? failure)
    {
        if (failure is { IsAuthenticationFailure: true })
        {
            return new OrdoRejectedException(OrdoErrorCode.Unauthenticated, LastFailureMessage);
        }

        return new OrdoUnavailableException(
            address.Scheme == Uri.UriSchemeHttps
                ? $"TLS failed with every member. {MemberCallException.TlsAdvice} Last error: {LastFailureMessage}"
                : LastFailureMessage
        );
    }

    private static string FormatAddress(Uri address) => address.GetLeftPart(UriPartial.Authority);

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "Connected to member {Member} at {Address}.")]
    private partial void LogConnected(int member, string address);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "Disconnected from {Address}: {Reason}")]
    private partial void LogConnectionLost(string address, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "Cannot use {Address}: {Reason}")]
    private partial void LogUnreachable(string address, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Error, Message = "Ignoring a member of another cluster. {Reason}")]
    private partial void LogClusterMismatch(string reason);

    [LoggerMessage(EventId = 5, Level = LogLevel.Information, Message = "Moved to the leader at {Address}.")]
    private partial void LogMovedToLeader(string address);

    [LoggerMessage(
        EventId = 7,
        Level = LogLevel.Warning,
        Message = "Moved to {Address}, because member {Member} is silent and the cluster has gone on without it."
    )]
    private partial void LogLeftSilentMember(string address, uint member);

    private sealed record OpenedConnection(MemberConnection Connection, Cluster Status) : IDisposable
    {
        public void Dispose() => Connection.Channel.Dispose();
    }
}
