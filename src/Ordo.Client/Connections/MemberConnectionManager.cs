using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>
/// The way to the cluster: one connection to one member for all that the client does, and another one when it breaks.
/// </summary>
/// <remarks>
/// Only those who need it make it connect, so that an idle client leaves a cluster that is down alone.
/// </remarks>
internal sealed partial class MemberConnectionManager : IAsyncDisposable
{
    // Above the rest after a lost connection and the wait after a first failure.
    private static readonly TimeSpan MaxConnectDelayBeforeFailFast = TimeSpan.FromMilliseconds(50);

    private readonly ClientSettings _settings;
    private readonly ILogger _logger;
    private readonly MemberSelector _memberSelector;
    private readonly HashSet<Uri> _configuredEndpoints;
    private readonly Lock _lock = new();
    private readonly CancellationToken _clientClosingToken;
    private MemberConnection? _currentConnection;
    private Task<MemberConnection?>? _connectTask;
    private Guid? _expectedClusterId;

    public MemberConnectionManager(ClientSettings settings, ILogger logger, CancellationToken closingToken)
    {
        _clientClosingToken = closingToken;
        _settings = settings;
        _logger = logger;
        _expectedClusterId = settings.ClusterId;
        _memberSelector = new MemberSelector(settings.Random, settings.MaxBackoff);
        _configuredEndpoints = [.. settings.Endpoints];
        foreach (var address in settings.Endpoints)
        {
            _memberSelector.AddMember(address);
        }
    }

    /// <summary>Why the last attempt failed, in one sentence for a caller who waited in vain.</summary>
    public string LastFailureMessage { get; private set; } = "No member was asked yet.";

    public MemberConnection? CurrentConnection
    {
        get
        {
            lock (_lock)
            {
                return _currentConnection;
            }
        }
    }

    /// <summary>
    /// What a member said of itself whose cluster is not formed; null when the last attempt found none such.
    /// </summary>
    public DescribeReply? BootstrappingDescribeReply { get; private set; }

    /// <summary>
    /// Set once no member may be used: the members listed belong to several clusters, or to another one than named.
    /// </summary>
    public OrdoRejectedException? ClusterMismatchError { get; private set; }

    /// <summary>
    /// Set while no member is trusted: their certificates, or what this program trusts, must change first.
    /// </summary>
    public OrdoException? CertificateTrustError { get; private set; }

    /// <summary>
    /// Whether a member may be tried within a moment; false when all that are known have just failed.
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

    /// <summary>
    /// The connection, made now if there is none; null when one attempt failed. The next attempt waits as it must.
    /// </summary>
    public ValueTask<MemberConnection?> TryGetOrCreateConnectionAsync()
    {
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

    /// <summary>Gives up a connection that is of no use any more; who says so second changes nothing.</summary>
    public void ReportFailureAndDisconnect(MemberConnection connection, string reason)
    {
        lock (_lock)
        {
            if (_currentConnection != connection)
            {
                return;
            }

            _currentConnection = null;
            _memberSelector.RecordDisconnect(connection.Address, _settings.ElapsedSinceCreation);
            LastFailureMessage = $"{FormatAddress(connection.Address)}: {reason}";
        }

        LogConnectionLost(FormatAddress(connection.Address), reason);
        connection.Channel.Dispose();
    }

    /// <summary>Notes that a member gave somebody an outcome: its failures before are forgotten.</summary>
    public void ReportCallSuccess(MemberConnection connection)
    {
        if (connection.RecordSuccess())
        {
            lock (_lock)
            {
                _memberSelector.RecordSuccess(connection.Address);
            }
        }
    }

    /// <summary>
    /// Notes that a member answered, and did not do it; one that does nothing for anybody is left for another one.
    /// </summary>
    public void ReportUnavailableResponse(MemberConnection connection)
    {
        if (connection.RecordUnavailableAndCheckThreshold(_settings.ElapsedSinceCreation))
        {
            ReportFailureAndDisconnect(connection, "it does not do what it is asked.");
        }
    }

    /// <summary>Closes the connection. One that is being made closes itself.</summary>
    public void Close()
    {
        if (DetachCurrentConnection() is { } connection)
        {
            connection.Channel.Dispose();
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task<MemberConnection?>? connectTask;
        lock (_lock)
        {
            connectTask = _connectTask;
        }

        if (connectTask is not null)
        {
            await connectTask.ConfigureAwait(false); // It gives null when it is closed.
        }

        if (DetachCurrentConnection() is { } connection)
        {
            connection.Channel.Dispose();
        }
    }

    private MemberConnection? DetachCurrentConnection()
    {
        lock (_lock) // A connection that is made at this moment is either seen here, or sees that the client is closed.
        {
            var connection = _currentConnection;
            _currentConnection = null;
            return connection;
        }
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
            if (next.Delay > TimeSpan.Zero)
            {
                await Task.Delay(next.Delay, _settings.Clock, _clientClosingToken).ConfigureAwait(false);
            }

            return await ConnectToAsync(next.Address).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (_clientClosingToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private async Task<MemberConnection?> ConnectToAsync(Uri address)
    {
        var channel = new MemberChannel(address, _settings);
        MemberConnection? connection = null;
        BootstrappingDescribeReply = null;
        try
        {
            var description = await DescribeClusterAsync(channel, _settings.ConnectTimeout).ConfigureAwait(false);
            if (await ValidateMemberClusterIdAsync(address, description).ConfigureAwait(false) is { } reason)
            {
                RecordConnectFailure(address, reason);
                return null;
            }

            return connection = SetCurrentConnectionAndLearnMembers(
                new MemberConnection(address, channel),
                description
            );
        }
        catch (MemberCallException failure)
        {
            RecordConnectFailure(
                address,
                failure.Message,
                failure.IsTlsFailure || failure.StatusCode == StatusCode.Unauthenticated,
                failure.StatusCode == StatusCode.Unauthenticated
            );
            return null;
        }
        finally
        {
            if (connection is null)
            {
                channel.Dispose();
            }
        }
    }

    /// <summary>Why a member that answers cannot be used; null when it can.</summary>
    private async Task<string?> ValidateMemberClusterIdAsync(Uri address, DescribeReply description)
    {
        if (!Guid.TryParse(description.ClusterId, out var clusterId))
        {
            BootstrappingDescribeReply = description;
            return "its cluster is not formed yet.";
        }

        if (_expectedClusterId is null)
        {
            await CheckEndpointClusterIdsAsync(address, clusterId, description).ConfigureAwait(false);
            _expectedClusterId ??= clusterId;
        }

        if (clusterId == _expectedClusterId && ClusterMismatchError is null)
        {
            return null;
        }

        var reason = ClusterMismatchError?.Message
            ?? $"{FormatAddress(address)} is a member of cluster {clusterId}, not of {_expectedClusterId}.";
        lock (_lock)
        {
            _memberSelector.ExcludeMember(address, reason);
            if (_memberSelector.AllMembersExcludedReason is { } exclusionReason)
            {
                ClusterMismatchError ??= new OrdoRejectedException(
                    OrdoErrorCode.ClusterMismatch,
                    $"{exclusionReason} List the members of the intended cluster. If it was restored, restart this application."
                );
            }
        }

        LogClusterMismatch(reason);
        return reason;
    }

    /// <summary>
    /// Finds, before the first id, listed members of another cluster: with them nobody can say which cluster is meant.
    /// </summary>
    private async Task CheckEndpointClusterIdsAsync(Uri address, Guid clusterId, DescribeReply description)
    {
        var knownAddresses = description
            .Members.Select(member =>
                MemberAddress.TryParse(member.Address, address, out var memberAddress) ? memberAddress : null
            )
            .Append(address)
            .ToHashSet();
        var others = await Task.WhenAll(
                _configuredEndpoints.Where(endpoint => !knownAddresses.Contains(endpoint)).Select(QueryClusterIdAsync)
            )
            .ConfigureAwait(false);
        var foreignMembers = others
            .Where(other => other.ClusterId is { } otherClusterId && otherClusterId != clusterId)
            .ToList();
        if (foreignMembers.Count > 0)
        {
            ClusterMismatchError = new OrdoRejectedException(
                OrdoErrorCode.ClusterMismatch,
                $"The endpoints belong to several clusters: {FormatAddress(address)} to {clusterId}, {FormatAddress(foreignMembers[0].Address)} to {foreignMembers[0].ClusterId}. List the members of one, or set ClusterId."
            );
        }
    }

    private async Task<(Uri Address, Guid? ClusterId)> QueryClusterIdAsync(Uri address)
    {
        using var channel = new MemberChannel(address, _settings);
        try
        {
            var description = await DescribeClusterAsync(channel, _settings.ClusterIdCheckTimeout)
                .ConfigureAwait(false);
            return (address, Guid.TryParse(description.ClusterId, out var clusterId) ? clusterId : null);
        }
        catch (MemberCallException)
        {
            return (address, null); // It is judged when it is used.
        }
    }

    private MemberConnection? SetCurrentConnectionAndLearnMembers(
        MemberConnection connection,
        DescribeReply description
    )
    {
        lock (_lock)
        {
            if (_clientClosingToken.IsCancellationRequested)
            {
                return null;
            }

            foreach (var member in description.Members)
            {
                if (MemberAddress.TryParse(member.Address, connection.Address, out var address))
                {
                    _memberSelector.AddMember(address);
                }
            }

            _currentConnection = connection;
        }

        OrdoClientTelemetry.RecordConnectionOpened(FormatAddress(connection.Address));
        LogConnected((int)description.ResponderId, FormatAddress(connection.Address));
        return connection;
    }

    private void RecordConnectFailure(
        Uri address,
        string reason,
        bool isUntrusted = false,
        bool isUnauthenticated = false
    )
    {
        lock (_lock)
        {
            _memberSelector.RecordFailure(address, _settings.ElapsedSinceCreation, isUntrusted);
            LastFailureMessage = reason.StartsWith(FormatAddress(address), StringComparison.Ordinal)
                ? reason
                : $"{FormatAddress(address)}: {reason}";
            CertificateTrustError =
                _memberSelector.AreAllMembersUntrusted && isUnauthenticated
                    ? new OrdoRejectedException(OrdoErrorCode.AccessDenied, LastFailureMessage)
                : _memberSelector.AreAllMembersUntrusted
                    ? new OrdoUnavailableException(
                        $"No member is trusted: a certificate must be for its member's address and have a root that this machine trusts (SSL_CERT_FILE names a file of roots). Last: {LastFailureMessage}"
                    )
                : null;
        }

        LogUnreachable(FormatAddress(address), reason);
    }

    private Task<DescribeReply> DescribeClusterAsync(MemberChannel channel, TimeSpan timeout) =>
        channel.CallUnaryAsync(UnaryCallInvoker.DescribeRpc, new DescribeRequest(), timeout, _clientClosingToken);

    private static string FormatAddress(Uri address) => address.GetLeftPart(UriPartial.Authority);

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "Connected to member {Member} at {Address}.")]
    private partial void LogConnected(int member, string address);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "Lost {Address}: {Reason}")]
    private partial void LogConnectionLost(string address, string reason);

    [LoggerMessage(EventId = 3, Level = LogLevel.Debug, Message = "{Address} is of no use now: {Reason}")]
    private partial void LogUnreachable(string address, string reason);

    [LoggerMessage(EventId = 4, Level = LogLevel.Error, Message = "A listed member is not used: {Reason}")]
    private partial void LogClusterMismatch(string reason);
}
