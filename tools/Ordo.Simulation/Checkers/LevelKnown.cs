using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// PROMISES 22: the feature level rises only when every member runs a program that knows the new one.
/// </summary>
internal sealed class LevelKnown
{
    private readonly Dictionary<MemberId, int> _known = [];

    /// <summary>The level by now.</summary>
    public int Now { get; private set; } = FeatureLevel.First;

    /// <summary>The program on a member knows the levels up to this one.</summary>
    public void Runs(MemberId member, int level) => _known[member] = level;

    /// <summary>A command took effect while these were the members.</summary>
    public void Executed(Execution execution, IReadOnlyList<MemberId> members)
    {
        if (execution.Envelope.Command is RaiseLevelCommand raise)
        {
            Raised(raise.To, execution.Position, members);
        }
    }

    /// <summary>The level rises, unless it is there already, and these members must know it.</summary>
    public void Raised(int to, ulong position, IReadOnlyList<MemberId> members)
    {
        Now = Math.Max(Now, to);
        foreach (var (member, level) in _known.Where(known => members.Any(member => member.Value == known.Key.Value)))
        {
            if (level < to)
            {
                throw new Violation(
                    nameof(LevelKnown),
                    $"the feature level rose to {to} at position {position}, and M{member} knows only {level}"
                );
            }
        }
    }
}
