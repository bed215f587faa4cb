using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// The promise to the state: every member's state is a beginning of one and the same order, also when it came as a
/// snapshot.
/// </summary>
internal sealed class TotalOrderChecker : IStepObserver
{
    private readonly List<string> _longestAppliedCommandSequence = [];
    private readonly Dictionary<LogIndex, int> _commandCountByAppliedIndex = new() { [default] = 0 };
    private readonly Dictionary<MemberId, LogIndex> _lastCheckedIndexByMember = [];

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        // The effects of this turn are applied after it; what stands here is the state as it was before.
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
                $"Member {member.Id} has {member.AppliedCommands[index]} at place {index}, others {_longestAppliedCommandSequence[index]}."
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
                $"Member {member.Id} counts otherwise at entry {member.AppliedIndex}."
            );
        }
    }
}
