using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

// The timer, connections and messages around a bootstrap. Formation makes the decisions.
internal sealed partial class MemberHost
{
    private readonly TaskCompletionSource _bootstrapDecidedSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <summary>
    /// Completes when the member does not wait to bootstrap a cluster: it belongs to one, has found an existing one, or
    /// may not bootstrap. It never completes if the member stops before that.
    /// </summary>
    public Task BootstrapDecidedTask => _bootstrapDecidedSignal.Task;

    void IPeerHost.OnDialFailed(MemberId peer, bool isReachable)
    {
        lock (_bootstrapLock)
        {
            if (!_isClosedToPeers && _bootstrapMachine.State == BootstrapState.Bootstrapping)
            {
                _bootstrapMachine.OnDialFailed(peer, isReachable);
                PersistIdentityAndUpdatePeers();
            }
        }
    }

    private async Task EndDiscoveryAfterDelayAsync()
    {
        await Task.Delay(_options.DiscoveryPeriod, _time, _shutdownTokenSource.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_bootstrapLock)
        {
            if (
                _isClosedToPeers
                || _shutdownTokenSource.IsCancellationRequested
                || !_bootstrapMachine.IsDiscoveringCluster
            )
            {
                return;
            }

            _bootstrapMachine.EndDiscoveryAndTryBootstrap();
            PersistIdentityAndUpdatePeers();
            _peerLinks.ReconnectAll(); // The peers learn at once that this member is ready.
        }
    }

    private void PersistIdentityAndUpdatePeers()
    {
        try
        {
            PersistIdentityAndSignalBootstrap();
            UpdatePeerConnections();
        }
        catch (IOException failure)
        {
            StopWithFailure(failure);
            _isClosedToPeers = true; // The cluster is not durable, so no peer may join it.
        }
    }

    private void UpdateHandshakeContext()
    {
        var hasLeader =
            _memberInfoAtLastRoleChange is { LeaderId.IsNone: false }
            && _bootstrapMachine.State == BootstrapState.Bootstrapped;
        var isLogEmpty = _memberInfoAtLastRoleChange is { LastLogIndex.Value: 0 };
        _bootstrapMachine.HandshakeContext = new LocalHandshakeContext(
            _time.GetUtcNow().ToUnixTimeMilliseconds(),
            hasLeader,
            _memberMetadata,
            isLogEmpty
        );
    }

    /// <summary>Stops serving and closes all peer connections, so that new handshakes stop the peers.</summary>
    private void StopDuplicateCluster()
    {
        LogDuplicateCluster(DescribeDuplicateCluster());
        _eventLoopTokenSource.Cancel();
        _peerConnectionHandler.RestrictConnectionsToMembers([], requiresTls: false);
        _peerLinks.ReconnectAll();
    }

    /// <summary>Members on etcd have no connections to each other, so they are asked only before a bootstrap.</summary>
    private async Task<string?> CheckPeersBeforeBootstrapAsync()
    {
        var reasons = await Task.WhenAll(
            _options.Members.Where(member => member.Id != _options.SelfId).Select(CheckPeerBeforeBootstrapAsync)
        );
        return Array.Find(reasons, reason => reason is not null);
    }

    /// <summary>Returns why a configured peer rules out a bootstrap on etcd, or null if it does not.</summary>
    private async Task<string?> CheckPeerBeforeBootstrapAsync(ConfiguredMember peer)
    {
        // The request names no cluster, because this member does not belong to one yet.
        var request = new Handshake(
            SelfId,
            MemberId.None,
            _dataDirectory.Identity.DirectoryId,
            SenderConfiguration: null
        );
        return await PeerLink.ProbeWithHandshakeAsync(
            peer.PeerEndPoint,
            request,
            _options.CertificateProvider?.Invoke()
        ) switch
        {
            ({ HasLeader: true } or { SenderConfiguration.HasExternalBackend: false }, _, _) =>
                $"member {peer.Id} already belongs to one. Give both members the same etcd:servers and etcd:prefix.",
            (null, var error, IsReachable: true) =>
                $"member {peer.Id} may belong to one. It accepts connections at {MemberAddress.Format(peer.PeerEndPoint)}, "
                    + $"but the handshake failed: {error} Check that member, its address and the TLS settings.",
            _ => null,
        };
    }

    private void LogInitialBootstrapState()
    {
        switch (_bootstrapMachine.State)
        {
            case BootstrapState.NotBootstrapped
                when _bootstrapMachine.DiscoveredClusterId != Guid.Empty && _options.AllowsBootstrap:
                LogBootstrapSkipped(_bootstrapMachine.DiscoveredClusterId, _options.SettingPrefix);
                break;
            case BootstrapState.NotBootstrapped:
                LogNotBootstrapped(_options.DataDirectory, _options.SettingPrefix);
                break;
            case BootstrapState.RolledBack:
                LogDirectoryRolledBack(_options.DataDirectory);
                break;
            case BootstrapState.DuplicateCluster:
                LogDuplicateCluster(DescribeDuplicateCluster());
                break;
        }
    }

    private string DescribeBootstrapProgress()
    {
        lock (_bootstrapLock)
        {
            if (_bootstrapMachine.IsWaitingForLeader)
            {
                return "The cluster has already been bootstrapped, and this member can join only while it has a leader. "
                    + "Start a quorum of the members that have run before.";
            }

            var reason = _bootstrapMachine.IsDiscoveringCluster
                ? "this member first listens for an existing cluster. Retry after a moment."
                : "this member waits for its peers. Each must run with an empty data directory and the same TLS "
                    + "settings, and must not have found an existing cluster.";
            var notReady = string.Join(", ", _bootstrapMachine.UnreadyMembers);
            var waitingFor = notReady.Length > 0 ? $" Members that are not ready: {notReady}." : "";
            return $"The cluster is being formed: {reason}{waitingFor} {PeerRejectionReason}".TrimEnd();
        }
    }

    private string DescribeDuplicateCluster() =>
        $"Cluster {ClusterId} has stopped, because it was bootstrapped beside the existing cluster "
        + $"{_bootstrapMachine.DiscoveredClusterId}. Numbers that it issued may be duplicates. Move this member's data directory "
        + $"away, and start the member with {_options.SettingPrefix}bootstrap off so that it can join the existing "
        + "cluster. See 'A second cluster was bootstrapped' in docs/OPERATIONS.md.";

    [LoggerMessage(
        EventId = 70,
        Level = LogLevel.Warning,
        Message = "Found the existing cluster {Cluster}, so this member does not bootstrap a new one. It waits until "
            + "that cluster admits it ('ordo cluster add' or 'replace'). Turn {SettingPrefix}bootstrap off. "
            + "To create a new cluster on purpose, stop all members of the existing one and empty this data directory."
    )]
    private partial void LogBootstrapSkipped(Guid cluster, string settingPrefix);

    [LoggerMessage(EventId = 71, Level = LogLevel.Error, Message = "{Reason}")]
    private partial void LogDuplicateCluster(string reason);
}
