namespace Ordo.Simulation;

/// <summary>
/// Checks that commands and reads are linearizable (Herlihy and Wing, 1990), with the position as the linearization
/// point. A command must take effect after every position that was acknowledged before it began. A read must see at
/// least those positions.
/// </summary>
internal sealed class LinearizabilityChecker
{
    /// <summary>The highest position that any client has seen in a response.</summary>
    public ulong HighestAcknowledgedPosition { get; private set; }

    /// <summary>
    /// Checks that a command took effect after <paramref name="startPosition"/>, the highest acknowledged position when
    /// it began.
    /// </summary>
    public void OnCommandCompleted(ulong startPosition, ulong position, string description)
    {
        if (position <= startPosition)
        {
            throw new InvariantViolationException(
                nameof(LinearizabilityChecker),
                $"{description} took effect at position {position}, although position {startPosition} was acknowledged before it began"
            );
        }

        HighestAcknowledgedPosition = Math.Max(HighestAcknowledgedPosition, position);
    }

    /// <summary>
    /// Checks that a linearizable read saw at least <paramref name="startPosition"/>, the highest acknowledged position
    /// when it began.
    /// </summary>
    public void OnReadCompleted(ulong startPosition, ulong position, string description)
    {
        if (position < startPosition)
        {
            throw new InvariantViolationException(
                nameof(LinearizabilityChecker),
                $"{description} saw position {position}, although position {startPosition} was acknowledged before it began"
            );
        }

        HighestAcknowledgedPosition = Math.Max(HighestAcknowledgedPosition, position);
    }
}
