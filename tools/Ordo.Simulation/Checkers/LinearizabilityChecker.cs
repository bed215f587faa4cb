namespace Ordo.Simulation;

/// <summary>
/// Checks that commands and reads are linearizable (Herlihy and Wing, 1990). If command A was acknowledged before
/// command B was sent, B must take effect after A. A read must see all commands that were acknowledged before the read
/// began. The checker compares positions. The n-th executed command has position n. A read has the position of the last
/// command that it sees.
/// </summary>
internal sealed class LinearizabilityChecker
{
    /// <summary>The highest position (count of executed commands) that any client has seen in a response.</summary>
    public ulong HighestAcknowledgedPosition { get; private set; }

    /// <summary>
    /// Checks that a command took effect after <paramref name="startPosition"/>. Pass the value that
    /// <see cref="HighestAcknowledgedPosition"/> had when the client sent the command.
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
    /// Checks that a linearizable read saw all commands up to <paramref name="startPosition"/>. Pass the value that
    /// <see cref="HighestAcknowledgedPosition"/> had when the client sent the read.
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
