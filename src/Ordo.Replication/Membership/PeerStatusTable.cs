using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>The latest status that each peer has sent, and when it arrived.</summary>
internal sealed class PeerStatusTable(StepContext step)
{
    /// <summary>
    /// After this long without a status from a peer, it is no longer asked for a snapshot, and its low disk space no
    /// longer counts. A member whose own space is low also stops retaining the log for it.
    /// </summary>
    public static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(10);

    // Sorted, so that a choice among the peers does not depend on the order in which their statuses arrived.
    private readonly SortedDictionary<MemberId, (MemberStatus Status, Instant ReceivedAt)> _statuses = new(
        Comparer<MemberId>.Create((a, b) => (a.Value, a.Generation).CompareTo((b.Value, b.Generation)))
    );

    private readonly Dictionary<MemberId, LogIndex> _ownIndexAtStatus = [];
    private readonly HashSet<MemberId> _disconnected = [];
    private readonly LagDetector _lagDetector = new();

    /// <summary>Returns the status of a peer that is known to have sent one.</summary>
    public MemberStatus this[MemberId peer] => _statuses[peer].Status;

    public MemberStatus? Find(MemberId peer) => _statuses.GetValueOrDefault(peer).Status;

    /// <param name="ownAppliedIndex">
    /// How far this member has applied the log now. Comparing it with the status later shows how far the peer lagged
    /// at the same moment.
    /// </param>
    public void Record(MemberId peer, MemberStatus status, LogIndex ownAppliedIndex)
    {
        _statuses[peer] = (status, step.Now);
        _disconnected.Remove(peer);
        _lagDetector.OnPeerApplied(status.AppliedIndex, step.Now);
        _ownIndexAtStatus[peer] = ownAppliedIndex;
    }

    public void OnDisconnected(MemberId peer) => _disconnected.Add(peer);

    /// <summary>Forgets the peers that a new configuration no longer contains, and returns them.</summary>
    public List<MemberId> RemovePeersOutside(ClusterConfiguration configuration)
    {
        var removed = _statuses.Keys.Where(peer => configuration.Members.All(entry => entry.Id != peer)).ToList();
        foreach (var peer in removed)
        {
            _statuses.Remove(peer);
            _ownIndexAtStatus.Remove(peer);
            _disconnected.Remove(peer);
        }

        return removed;
    }

    /// <summary>Returns the peers whose latest status is younger than the timeout.</summary>
    public IEnumerable<MemberId> GetRunning(TimeSpan timeout) =>
        _statuses.Where(peer => step.Now - peer.Value.ReceivedAt < timeout).Select(peer => peer.Key);

    /// <summary>Returns false only for a peer that has reported damaged history.</summary>
    public bool IsIntact(MemberId peer) => Find(peer)?.IsAwaitingRepair != true;

    /// <summary>Returns whether a member at this index has fallen behind. See <see cref="LagDetector"/>.</summary>
    public bool IsBehindPeers(LogIndex appliedIndex) => _lagDetector.IsBehind(appliedIndex);

    /// <summary>Returns the running voter that is best suited to lead, or none.</summary>
    public MemberId FindSuccessor(IReadOnlyList<MemberId> possibleLeaders) =>
        GetRunning(3 * step.Options.StatusBroadcastInterval)
            .Where(peer => possibleLeaders.Contains(peer) && IsIntact(peer))
            .Except(_disconnected)
            .OrderBy(peer => this[peer].Problem is not null)
            .ThenByDescending(peer => this[peer].AppliedIndex.Value)
            .FirstOrDefault();

    /// <summary>Adds copies of the table to a report, which other threads may then read.</summary>
    public LocalMemberInfo AddTo(LocalMemberInfo info) =>
        info with
        {
            PeerStatuses = new Dictionary<MemberId, (MemberStatus, Instant)>(_statuses),
            DisconnectedPeers = [.. _disconnected],
            AppliedIndexAtPeerStatus = new Dictionary<MemberId, LogIndex>(_ownIndexAtStatus),
        };
}
