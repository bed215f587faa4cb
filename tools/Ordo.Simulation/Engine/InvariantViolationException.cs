namespace Ordo.Simulation;

/// <summary>Reports a violated invariant, which ends the run.</summary>
public sealed class InvariantViolationException(string checker, string description, Exception? innerException = null)
    : Exception($"{checker}: {description}", innerException)
{
    /// <summary>The name of the checker that detected the violation.</summary>
    public string CheckerName { get; } = checker;

    /// <summary>The message without the name of the checker.</summary>
    public string Description { get; } = description;

    /// <summary>Runs an action, and returns the violation that it caused or null.</summary>
    public static InvariantViolationException? RunAndCaptureViolation(Action action)
    {
        try
        {
            action();
            return null;
        }
#pragma warning disable CA1031 // Any unexpected exception is reported as a violation.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            return exception as InvariantViolationException
                ?? new InvariantViolationException("NoUnexpectedStop", exception.Message, exception);
        }
    }
}
