using Ordo.Primitives;
using Ordo.Raft;

namespace Ordo.Simulation;

/// <summary>
/// Checks Election Safety (Raft paper, figure 3). Each term has at most one leader, and a restarted member must not
/// lead the same term again. Each member also votes for at most one candidate in a term.
/// </summary>
internal sealed class ElectionSafetyChecker
{
    private readonly Dictionary<Term, (MemberId Member, ulong Incarnation)> _leadersByTerm = [];
    private readonly Dictionary<(Term Term, MemberId Voter), MemberId> _candidatesByTermAndVoter = [];

    public void OnBecameLeader(Term term, MemberId member, ulong incarnation)
    {
        if (!_leadersByTerm.TryAdd(term, (member, incarnation)) && _leadersByTerm[term] != (member, incarnation))
        {
            var (firstLeader, firstIncarnation) = _leadersByTerm[term];
            throw new InvariantViolationException(
                nameof(ElectionSafetyChecker),
                $"term {term} is led by M{firstLeader} (incarnation {firstIncarnation}) and by M{member} (incarnation {incarnation})"
            );
        }
    }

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
