using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>Measures how long ago this member had a state that all permanent learners have since confirmed.</summary>
/// <remarks>One state at a time awaits confirmation, so the result can be about twice the real lag.</remarks>
internal sealed class LearnerLag
{
    private LogIndex _awaitedIndex;
    private Instant _awaitedSince;
    private Instant? _confirmedStateAt;

    public TimeSpan Measure(LocalMemberInfo info, Instant now)
    {
        var learners = info.Configuration.GetPeersOf(info.SelfId).Where(peer => !peer.ShouldBeVoter).ToList();
        if (_confirmedStateAt is null || learners.TrueForAll(HasConfirmed))
        {
            _confirmedStateAt = _confirmedStateAt is null || learners.Count == 0 ? now : _awaitedSince;
            (_awaitedIndex, _awaitedSince) = (info.AppliedIndex, now);
        }

        return now - _confirmedStateAt.Value;

        // The status must be new, so that an absent learner lags even in an idle cluster.
        bool HasConfirmed(MemberEntry learner) =>
            info.PeerStatuses.TryGetValue(learner.Id, out var peer)
            && peer.ReceivedAt > _awaitedSince
            && peer.Status.AppliedIndex >= _awaitedIndex;
    }
}
