namespace Ordo.StateMachine;

/// <summary>
/// The limits of one register. They bound the work of changing its format or raising its counters.
/// </summary>
public static class RegisterRules
{
    /// <summary>The maximum number of entries in <see cref="RegisterDescription.Formats"/>.</summary>
    public const int MaxFormatHistory = 100;

    /// <summary>
    /// How many numbers one command may add to a period by raising its counter. A larger jump is probably a typo, which
    /// could not be undone. Several commands can cover a larger distance.
    /// </summary>
    public const int MaxNumbersPerRange = 10_000_000;
}
