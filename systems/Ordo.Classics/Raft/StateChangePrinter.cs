using Ordo.Raft;

namespace Ordo.Classics.Raft;

/// <summary>Prints the server's role, term and vote when they change, in the lab's console format.</summary>
internal sealed class StateChangePrinter(Action<string> print)
{
    private (RaftRole Role, Term Term) _lastPrintedState = (RaftRole.Follower, new(-1));
    private (Term Term, int? VotedFor) _lastPrintedVote;

    /// <param name="role">The current role.</param>
    /// <param name="term">The current term.</param>
    /// <param name="votedFor">The ID of the server that this one voted for in that term.</param>
    public void PrintChanges(RaftRole role, Term term, int? votedFor)
    {
        var last = _lastPrintedState;
        var hasChanged = last != (role, term);
        if (hasChanged && last.Role == RaftRole.Candidate)
        {
            print("Votes received");
        }

        if (hasChanged && role == RaftRole.Candidate)
        {
            print("The leader is dead");
            PrintState(role, term);
        }

        if (votedFor is not null && _lastPrintedVote != (term, votedFor))
        {
            print($"Voted for node {votedFor}");
        }

        if (hasChanged && role != RaftRole.Candidate)
        {
            PrintState(role, term);
        }

        (_lastPrintedState, _lastPrintedVote) = ((role, term), (term, votedFor));
    }

    private void PrintState(RaftRole role, Term term) =>
        print($"I am a {role.ToString().ToLowerInvariant()}. Term: {term}");
}
