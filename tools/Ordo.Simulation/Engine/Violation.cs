namespace Ordo.Simulation;

/// <summary>A promise is broken: what a run ends with, and why the simulator exists.</summary>
#pragma warning disable CA1710 // It is the outcome of a run and not a fault of the program: the checkers' word for it.
public sealed class Violation(string checker, string what, Exception? cause = null)
#pragma warning restore CA1710
    : Exception($"{checker}: {what}", cause)
{
    /// <summary>The checker that saw it.</summary>
    public string Checker { get; } = checker;

    /// <summary>The message without the name of the checker.</summary>
    public string Description { get; } = what;

    /// <summary>What was broken while something happened; null when nothing was.</summary>
    public static Violation? In(Action what)
    {
        try
        {
            what();
            return null;
        }
#pragma warning disable CA1031 // Whatever a member throws that nobody expects is a finding, too.
        catch (Exception end)
#pragma warning restore CA1031
        {
            return end as Violation ?? new Violation("MembersStand", end.Message, end);
        }
    }
}
