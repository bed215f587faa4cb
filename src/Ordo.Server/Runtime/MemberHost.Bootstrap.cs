using Microsoft.Extensions.Logging;
using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

// The timer, connections and messages around a bootstrap. Formation makes the decisions.
internal sealed partial class MemberHost
{
    private readonly TaskCompletionSource _decided = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// Completes when the member does not wait to bootstrap a cluster: it belongs to one, has found an existing one, or
    /// may not bootstrap. It never completes if the member stops before that.
    /// </summary>
    public Task BootstrapDecided => _decided.Task;

    void IPeerHost.DialFailed(MemberId peer, bool isReachable)
    {
        lock (_formationLock)
        {
            if (!_isClosed && _formation.State == FormationState.Forming)
            {
                _formation.OnDialFailed(peer, isReachable);
                SaveIfBootstrapped();
            }
        }
    }

    private async Task ListenAsync()
    {
        await Task.Delay(_options.DiscoveryPeriod, _time, _stop.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        lock (_formationLock)
        {
            if (_isClosed || _stop.IsCancellationRequested || !_formation.IsListening)
            {
                return;
            }

            _formation.EndListening();
            SaveIfBootstrapped();
            _links.DialAnew(); // The peers learn at once that this member is ready.
        }
    }

    private void SaveIfBootstrapped()
    {
        try
        {
            KeepIdentity();
            RosterChanged();
        }
        catch (IOException failure)
        {
            Fail(failure);
            _isClosed = true; // The cluster is not durable, so no peer may join it.
        }
    }

    private void UpdateStatus()
    {
        var hasLeader = _view is { Leader.IsNone: false } && _formation.State == FormationState.Formed;
        var isLogEmpty = _view is { LastIndex.Value: 0 };
        _formation.Status = new LocalStatus(_time.GetUtcNow().ToUnixTimeMilliseconds(), hasLeader, _notes, isLogEmpty);
    }

    /// <summary>Stops serving and closes all peer connections, so that new handshakes stop the peers.</summary>
    private void StopDuplicate()
    {
        LogDuplicate(DescribeDuplicate());
        _turns.Cancel();
        _peers.CloseAllBut([], isSecure: false);
        _links.DialAnew();
    }

    /// <summary>Members on etcd have no connections to each other, so they are asked only before a bootstrap.</summary>
    private async Task<string?> CheckPeersAsync()
    {
        var reasons = await Task.WhenAll(
            _options.Members.Where(member => member.Id != _options.Self).Select(CheckPeerAsync)
        );
        return Array.Find(reasons, reason => reason is not null);
    }

    /// <summary>Returns why a configured peer rules out a bootstrap on etcd, or null if it does not.</summary>
    private async Task<string?> CheckPeerAsync(ConfiguredMember peer)
    {
        // The request names no cluster, because this member does not belong to one yet.
        var request = new Hello(Self, MemberId.None, _directory.Identity.Mark, Roster: null);
        return await PeerLink.AskAsync(peer.PeerEndPoint, request, _options.Certificates?.Invoke()) switch
        {
            ({ HasLeader: true } or { Roster.IsCarried: false }, _, _) =>
                $"member {peer.Id} already belongs to one. Give both members the same etcd:servers and etcd:prefix.",
            (null, var problem, IsReachable: true) =>
                $"member {peer.Id} may belong to one. It accepts connections at {MemberAddress.Of(peer.PeerEndPoint)}, "
                    + $"but the handshake failed: {problem} Check that member, its address and the TLS settings.",
            _ => null,
        };
    }

    private void LogInitialState()
    {
        switch (_formation.State)
        {
            case FormationState.NotFormed when _formation.FoundCluster != Guid.Empty && _options.Bootstrap:
                LogBootstrapSkipped(_formation.FoundCluster, _options.SettingPrefix);
                break;
            case FormationState.NotFormed:
                LogNotFormed(_options.DataDirectory, _options.SettingPrefix);
                break;
            case FormationState.OldCopy:
                LogOldCopy(_options.DataDirectory);
                break;
            case FormationState.Duplicate:
                LogDuplicate(DescribeDuplicate());
                break;
        }
    }

    private string DescribeBootstrap()
    {
        lock (_formationLock)
        {
            if (_formation.IsWaitingForLeader)
            {
                return "The cluster has already been bootstrapped, and this member can join only while it has a leader. "
                    + "Start a quorum of the members that have run before.";
            }

            var reason = _formation.IsListening
                ? "this member first listens for an existing cluster. Retry after a moment."
                : "this member waits for its peers. Each must run with an empty data directory and the same TLS "
                    + "settings, and must not have found an existing cluster.";
            var notReady = string.Join(", ", _formation.NotReady);
            var waitingFor = notReady.Length > 0 ? $" Members that are not ready: {notReady}." : "";
            return $"The cluster is being formed: {reason}{waitingFor} {LastRefusal}".TrimEnd();
        }
    }

    private string DescribeDuplicate() =>
        $"Cluster {ClusterId} has stopped, because it was bootstrapped beside the existing cluster "
        + $"{_formation.FoundCluster}. Numbers that it issued may be duplicates. Move this member's data directory "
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
    private partial void LogDuplicate(string reason);
}
