using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>Checks that a step stops applying entries once it has used its budget of work.</summary>
internal static class StepWorkChecker
{
    /// <param name="work">The work before the last command, which a step may finish beyond its budget.</param>
    public static void Check(MemberId member, long work, long budget)
    {
        if (work >= budget)
        {
            throw new InvariantViolationException(
                nameof(StepWorkChecker),
                $"M{member} began a command after {work} units of work in one step, but its budget is {budget}"
            );
        }
    }
}
