namespace Ordo.Simulation;

/// <summary>A promise is broken: what a run ends with, and why the simulator exists.</summary>
public sealed class InvariantViolationException(string checker, string description, Exception? innerException = null)
    : Exception($"{checker}: {description}", innerException)
{
    /// <summary>The checker that saw it.</summary>
    public string CheckerName { get; } = checker;

    /// <summary>The message without the name of the checker.</summary>
    public string Description { get; } = description;

    /// <summary>What was broken while something happened; null when nothing was.</summary>
    public static InvariantViolationException? RunAndCaptureViolation(Action action)
    {
        try
        {
            action();
            return null;
        }
#pragma warning disable CA1031 // Whatever a member throws that nobody expects is a finding, too.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return exception as InvariantViolationException
                ?? new InvariantViolationException("NoUnexpectedStop", exception.Message, exception);
        }
    }
}
