using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>Prints the lab's lines about role, term and vote whenever one of them has changed.</summary>
internal sealed class StateLines(Action<string> print)
{
    private (RaftRole Role, Term Term) _state = (RaftRole.Follower, new(-1));
    private (Term Term, int? For) _vote;

    /// <param name="role">What the server is now.</param>
    /// <param name="term">In which term.</param>
    /// <param name="vote">The id of the server that has its vote in that term.</param>
    public void Look(RaftRole role, Term term, int? vote)
    {
        var last = _state;
        var hasChanged = last != (role, term);
        if (hasChanged && last.Role == RaftRole.Candidate)
        {
            print("Votes received");
        }

        if (hasChanged && role == RaftRole.Candidate)
        {
            print("The leader is dead");
            TellState(role, term);
        }

        if (vote is not null && _vote != (term, vote))
        {
            print($"Voted for node {vote}");
        }

        if (hasChanged && role != RaftRole.Candidate)
        {
            TellState(role, term);
        }

        (_state, _vote) = ((role, term), (term, vote));
    }

    private void TellState(RaftRole role, Term term) =>
        print($"I am a {role.ToString().ToLowerInvariant()}. Term: {term}");
}
