using System.Text;
using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// Checks Log Matching (Raft paper, figure 3): two logs that have an entry with the same index and term are identical
/// up to that entry. By induction, it is enough to check that an index and term always identify the same command and
/// the same previous term.
/// </summary>
internal sealed class LogMatchingChecker : IStepObserver
{
    private readonly Dictionary<
        (LogIndex Index, Term Term),
        (Term PreviousTerm, EntryKind Kind, string Command)
    > _seenEntriesByIndexAndTerm = [];
    private readonly Dictionary<MemberId, (LogIndex LastIndex, Term LastTerm)> _lastCheckedEntryByMember = [];

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        var machine = member.RaftMachine;
        var lastEntry = (machine.LastIndex, machine.TermAt(machine.LastIndex) ?? default);
        if (_lastCheckedEntryByMember.TryGetValue(member.Id, out var before) && before == lastEntry)
        {
            return;
        }

        _lastCheckedEntryByMember[member.Id] = lastEntry;
        for (var index = machine.LastCompactedIndex + 1; index <= machine.LastIndex; index += 1)
        {
            CheckEntry(machine, index);
        }
    }

    private void CheckEntry(RaftMachine machine, LogIndex index)
    {
        var entry = machine.EntryAt(index);
        var seen = (machine.TermAt(index - 1) ?? default, entry.Kind, Encoding.UTF8.GetString(entry.Command.Span));
        if (!_seenEntriesByIndexAndTerm.TryAdd((index, entry.Term), seen))
        {
            Assert.True(
                _seenEntriesByIndexAndTerm[(index, entry.Term)] == seen,
                $"Entry {index} of term {entry.Term} has a different content or previous term than before."
            );
        }

        Assert.True(
            entry.Index == index && entry.Term >= seen.Item1,
            $"Entry {index} of term {entry.Term} has the wrong index, or a lower term than the previous entry."
        );
    }
}
