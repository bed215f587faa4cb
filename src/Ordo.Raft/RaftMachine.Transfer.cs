using Ordo.Primitives;

namespace Ordo.Raft;

// Leadership transfer: thesis §3.10.
public sealed partial class RaftMachine
{
    private MemberId _leadershipTransferTarget;
    private Instant _leadershipTransferDeadline;
    private bool _isTimeoutNowSent;

    /// <summary>
    /// Hands leadership to another member, or to the one that suits best; no commands are taken meanwhile.
    /// </summary>
    /// <remarks>
    /// It ends without success after an election time-out. Without a target the member with the most entries is chosen.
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

    /// <summary>Of equally advanced members the one heard last: a dead one may have everything as well.</summary>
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
