namespace Ordo.Simulation;

/// <summary>
/// Checks that commands and reads are linearizable (Herlihy and Wing, 1990). They are ordered by position, which is the
/// number of commands that the state machine has executed. If command A was acknowledged before command B was sent, B
/// must take effect after A. A read must see all commands that were acknowledged before the read began.
/// </summary>
internal sealed class LinearizabilityChecker
{
    /// <summary>The highest position (count of executed commands) that any client has seen in a response.</summary>
    public ulong HighestAcknowledgedPosition { get; private set; }

    /// <summary>
    /// Checks that a command was executed after all commands that clients had seen when it was sent.
    /// <paramref name="startPosition"/> is the number of the last of those commands.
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
    /// Checks that a linearizable read saw all commands that clients had seen when the read was sent.
    /// <paramref name="startPosition"/> is the number of the last of those commands.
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
