using Ordo.Primitives;

namespace Ordo.Raft;

// Leadership transfer: thesis §3.10.
public sealed partial class RaftMachine
{
    private MemberId _leadershipTransferTarget;
    private Instant _leadershipTransferDeadline;
    private bool _isTimeoutNowSent;

    /// <summary>Starts a leadership transfer. The leader accepts no proposals until the transfer ends.</summary>
    /// <remarks>
    /// If the target is <see cref="MemberId.None"/>, the most up-to-date voter is chosen. The transfer is abandoned
    /// after the minimum election timeout.
    /// </remarks>
    public bool TryTransferLeadership(MemberId to, Instant now)
    {
        _now = now;
        var target = to.IsNone ? FindMostUpToDateVoter() : to;
        if (Role != RaftRole.Leader || target == _options.Self || _voters.IndexOf(target) < 0)
        {
            return false;
        }

        _leadershipTransferTarget = target;
        _isTimeoutNowSent = false;
        _leadershipTransferDeadline = now + _options.ElectionTimeoutMin;
        return true;
    }

    /// <summary>
    /// Returns the other voter with the highest match index. Ties go to the one that replied most recently, because a
    /// crashed voter can also have a complete log.
    /// </summary>
    private MemberId FindMostUpToDateVoter()
    {
        FollowerProgress? best = null;
        foreach (var progress in _voterProgress)
        {
            if (
                progress.Member != _options.Self
                && (
                    best is null
                    || progress.MatchIndex > best.MatchIndex
                    || (
                        progress.MatchIndex == best.MatchIndex
                        && progress.AckedHeartbeatRound > best.AckedHeartbeatRound
                    )
                )
            )
            {
                best = progress;
            }
        }

        return best?.Member ?? MemberId.None;
    }

    private void SendTimeoutNowIfTargetCaughtUp()
    {
        if (
            _leadershipTransferTarget.IsNone
            || _isTimeoutNowSent
            || FindFollowerProgress(_leadershipTransferTarget)?.MatchIndex != _log.LastIndex
        )
        {
            return;
        }

        _isTimeoutNowSent = true;
        Send(_leadershipTransferTarget, new TimeoutNow(Term));
    }

    private void HandleTimeoutNow(MemberId from)
    {
        if (Role == RaftRole.Follower && from == Leader && CanCampaign)
        {
            StartElection(isTransfer: true);
        }
    }
}
