using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Election Safety (Raft, figure 3): at most one member leads in a term, in one of its lives; and each member votes for
/// one candidate in a term.
/// </summary>
internal sealed class ElectionSafetyChecker
{
    private readonly Dictionary<Term, (MemberId Member, ulong Incarnation)> _leadersByTerm = [];
    private readonly Dictionary<(Term Term, MemberId Voter), MemberId> _candidatesByTermAndVoter = [];

    /// <summary>A member takes itself for the leader of a term.</summary>
    public void OnBecameLeader(Term term, MemberId member, ulong incarnation)
    {
        if (!_leadersByTerm.TryAdd(term, (member, incarnation)) && _leadersByTerm[term] != (member, incarnation))
        {
            var (firstLeader, firstIncarnation) = _leadersByTerm[term];
            throw new InvariantViolationException(
                nameof(ElectionSafetyChecker),
                $"term {term} is led by M{firstLeader} (boot {firstIncarnation}) and by M{member} (boot {incarnation})"
            );
        }
    }

    /// <summary>A member told that a candidate has its vote.</summary>
    public void OnVoted(Term term, MemberId voter, MemberId candidate)
    {
        if (
            !_candidatesByTermAndVoter.TryAdd((term, voter), candidate)
            && _candidatesByTermAndVoter[(term, voter)] != candidate
        )
        {
            throw new InvariantViolationException(
                nameof(ElectionSafetyChecker),
                $"M{voter} voted for M{_candidatesByTermAndVoter[(term, voter)]} and for M{candidate} in term {term}"
            );
        }
    }
}
