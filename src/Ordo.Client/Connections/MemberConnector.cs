using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Finds a member of the client's cluster that answers, and connects to it.</summary>
internal sealed partial class MemberConnector(
    ClientSettings settings,
    IClientTransport transport,
    MemberDialer dialer,
    KnownMembers members,
    ClusterBinding cluster,
    ILogger logger,
    CancellationToken closingToken
)
{
    /// <summary>Makes one attempt after the required backoff. Only one attempt may run at a time.</summary>
    /// <returns>Null if the attempt failed or the client is closing.</returns>
    public async Task<MemberConnection?> TryConnectAsync()
    {
        if (members.SelectNext() is not { } next)
        {
            return null;
        }

        try
        {
            await Task.Delay(next.Delay, settings.Clock, closingToken).ConfigureAwait(false);
            return transport.SupportsFailover
                ? await ConnectToFirstResponsiveMemberAsync(next.Address).ConfigureAwait(false)
                : ConnectToOnlyMember(next.Address);
        }
        catch (OperationCanceledException) when (closingToken.IsCancellationRequested)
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
            return new MemberConnection(address, new MemberChannel(transport.Connect(address), settings.Clock));
        }
        catch (MemberCallException failure)
        {
            members.RecordConnectFailure(address, failure.Message);
            return null;
        }
    }

    /// <summary>Connects to a member. Only while an attempt is pending does it try the others as well.</summary>
    private async Task<MemberConnection?> ConnectToFirstResponsiveMemberAsync(Uri first)
    {
        var race = new ConnectionRace<Uri, OpenedConnection>(
            [first, .. members.GetAvailable().Except([first])],
            (address, token) => dialer.OpenAsync(address, settings.ConnectTimeout, token),
            settings.ConnectionAttemptDelay,
            settings.Clock,
            closingToken
        );
        await using var raceScope = race.ConfigureAwait(false);
        MemberConnection? connection;
        do
        {
            var (address, attempt) = await race.WaitForNextAsync().ConfigureAwait(false);
            connection = await CompleteAttemptAsync(address, attempt).ConfigureAwait(false);
        } while (connection is null && race.HasPendingAttempts && cluster.MismatchError is null);

        return connection;
    }

    /// <summary>Returns the connection of an attempt if its member is usable, and otherwise closes it.</summary>
    private async Task<MemberConnection?> CompleteAttemptAsync(Uri address, Task<OpenedConnection> attempt)
    {
        cluster.UninitializedCluster = null;
        OpenedConnection opened;
        try
        {
            opened = await attempt.ConfigureAwait(false);
        }
        catch (MemberCallException failure) when (failure.IsClusterMismatch)
        {
            if (members.Exclude(address, failure.Message) is { } error)
            {
                cluster.MismatchError = error;
            }

            return null;
        }
        catch (MemberCallException failure)
        {
            members.RecordConnectFailure(address, failure.Message, failure);
            return null;
        }

        members.RecordAnswer(address);
        if (await AcceptClusterAsync(address, opened.Status).ConfigureAwait(false) is { } reason)
        {
            opened.Dispose();
            members.RecordConnectFailure(address, reason);
            return null;
        }

        members.Learn(address, opened.Status);
        OrdoClientTelemetry.RecordConnectionOpened(MemberAddress.Format(address));
        LogConnected((int)opened.Status.Responder, MemberAddress.Format(address));
        return opened.Connection;
    }

    /// <summary>Adopts the ID of the first cluster that answers. Returns why the member is unusable, or null.</summary>
    private async Task<string?> AcceptClusterAsync(Uri address, Cluster description)
    {
        if (!Guid.TryParse(description.Id, out var clusterId))
        {
            cluster.UninitializedCluster = description;
            return description.Backend?.Detail is { Length: > 0 } advice ? advice : "The member belongs to no cluster.";
        }

        if (cluster.Id is not null)
        {
            return cluster.Id == description.Id
                ? null
                : $"The member is in another cluster, and a proxy drops the header {MemberChannel.ClusterIdHeader}.";
        }

        // The members that this cluster lists are asked too. After a restore, the old cluster still lists the address
        // of the restored member.
        cluster.Id = clusterId.ToString();
        var others = members.ConfiguredEndpoints.Where(endpoint => endpoint != address).ToList();
        var isInOtherCluster = await Task.WhenAll(others.Select(IsInOtherClusterAsync)).ConfigureAwait(false);
        if (others.Where((_, index) => isInOtherCluster[index]).FirstOrDefault() is { } other)
        {
            cluster.MismatchError = new OrdoRejectedException(
                OrdoErrorCode.ClusterMismatch,
                $"The endpoints belong to different clusters: {MemberAddress.Format(address)} is in cluster "
                    + $"{clusterId}, but {MemberAddress.Format(other)} is not. List the members of only one cluster. "
                    + "After a restore, disable the machines of the old cluster."
            );
        }

        return cluster.MismatchError?.Message;
    }

    /// <summary>Returns false if the endpoint does not answer quickly.</summary>
    private async Task<bool> IsInOtherClusterAsync(Uri address)
    {
        using var timeout = new CancellationTokenSource(settings.ClusterIdCheckTimeout, settings.Clock);
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, closingToken);
        try
        {
            using var opened = await dialer
                .OpenAsync(address, Timeout.InfiniteTimeSpan, abort.Token)
                .ConfigureAwait(false);
            return false;
        }
        catch (Exception failure) when (failure is MemberCallException or OperationCanceledException)
        {
            return failure is MemberCallException { IsClusterMismatch: true };
        }
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "Connected to member {Member} at {Address}.")]
    private partial void LogConnected(int member, string address);
}
