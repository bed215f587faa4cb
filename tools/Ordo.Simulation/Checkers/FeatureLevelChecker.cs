using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that the feature level rises only when every member supports the new level. The feature level is a
/// cluster-wide version number that determines which commands may be used.
/// </summary>
internal sealed class FeatureLevelChecker
{
    private readonly Dictionary<MemberId, int> _supportedLevelByMember = [];

    public void SetMemberSupportedLevel(MemberId member, int level) => _supportedLevelByMember[member] = level;

    public void OnCommandApplied(CommandExecution execution, IReadOnlyList<MemberId> members)
    {
        if (execution.Envelope.Command is RaiseFeatureLevelCommand raise)
        {
            OnLevelRaised(raise.TargetLevel, execution.Position, members);
        }
    }

    private void OnLevelRaised(int targetLevel, ulong position, IReadOnlyList<MemberId> members)
    {
        foreach (
            var (member, level) in _supportedLevelByMember.Where(supported =>
                members.Any(member => member.Value == supported.Key.Value)
            )
        )
        {
            if (level < targetLevel)
            {
                throw new InvariantViolationException(
                    nameof(FeatureLevelChecker),
                    $"the feature level rose to {targetLevel} at position {position}, but M{member} supports only {level}"
                );
            }
        }
    }
}
