using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// INVARIANTS 22: the feature level rises only when every member runs a program that knows the new one.
/// </summary>
internal sealed class FeatureLevelChecker
{
    private readonly Dictionary<MemberId, int> _supportedLevelByMember = [];

    /// <summary>The program on a member knows the levels up to this one.</summary>
    public void SetMemberSupportedLevel(MemberId member, int level) => _supportedLevelByMember[member] = level;

    /// <summary>A command took effect while these were the members.</summary>
    public void OnCommandApplied(CommandExecution execution, IReadOnlyList<MemberId> members)
    {
        if (execution.Envelope.Command is RaiseFeatureLevelCommand raise)
        {
            OnLevelRaised(raise.TargetLevel, execution.Position, members);
        }
    }

    /// <summary>The level rises, unless it is there already, and these members must know it.</summary>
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
                    $"the feature level rose to {targetLevel} at position {position}, and M{member} knows only {level}"
                );
            }
        }
    }
}
