using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// Checks that every member has applied a prefix of the same sequence of commands, including the commands that it
/// received in a snapshot.
/// </summary>
internal sealed class TotalOrderChecker : IStepObserver
{
    private readonly List<string> _longestAppliedCommandSequence = [];
    private readonly Dictionary<LogIndex, int> _commandCountByAppliedIndex = new() { [default] = 0 };
    private readonly Dictionary<MemberId, LogIndex> _lastCheckedIndexByMember = [];

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        // Observers run before the effects of a step are applied, so this checks the result of the previous step.
        if (_lastCheckedIndexByMember.TryGetValue(member.Id, out var before) && before == member.AppliedIndex)
        {
            return;
        }

        _lastCheckedIndexByMember[member.Id] = member.AppliedIndex;
        var commonCount = Math.Min(_longestAppliedCommandSequence.Count, member.AppliedCommands.Count);
        for (var index = 0; index < commonCount; index++)
        {
            Assert.True(
                _longestAppliedCommandSequence[index] == member.AppliedCommands[index],
                $"Member {member.Id} applied {member.AppliedCommands[index]} at position {index}, "
                    + $"but {_longestAppliedCommandSequence[index]} was applied there before."
            );
        }

        for (var index = commonCount; index < member.AppliedCommands.Count; index++)
        {
            _longestAppliedCommandSequence.Add(member.AppliedCommands[index]);
        }

        if (!_commandCountByAppliedIndex.TryAdd(member.AppliedIndex, member.AppliedCommands.Count))
        {
            Assert.True(
                _commandCountByAppliedIndex[member.AppliedIndex] == member.AppliedCommands.Count,
                $"Member {member.Id} has applied a different number of commands up to index {member.AppliedIndex}."
            );
        }
    }
}
