namespace Ordo.Simulation;

/// <summary>
/// Linearizability (Herlihy and Wing, 1990) of commands and reads together, with the position as the point where each
/// takes effect: whatever a client was answered before a request began lies before that request's own position. A read
/// may share the position of what it sees.
/// </summary>
internal sealed class LinearizabilityChecker
{
    /// <summary>
    /// The highest position that some client has been answered from: what a request that begins now may not fall
    /// behind.
    /// </summary>
    public ulong HighestAcknowledgedPosition { get; private set; }

    /// <summary>
    /// A command that began when <paramref name="startPosition"/> was answered is answered from its execution at a position.
    /// </summary>
    public void OnCommandCompleted(ulong startPosition, ulong position, string description)
    {
        if (position <= startPosition)
        {
            throw new InvariantViolationException(
                nameof(LinearizabilityChecker),
                $"{description} took effect at position {position}, although position {startPosition} was answered before it was asked for"
            );
        }

        HighestAcknowledgedPosition = Math.Max(HighestAcknowledgedPosition, position);
    }

    /// <summary>
    /// A linearizable read that began when <paramref name="startPosition"/> was answered has seen the state at a position.
    /// </summary>
    public void OnReadCompleted(ulong startPosition, ulong position, string description)
    {
        if (position < startPosition)
        {
            throw new InvariantViolationException(
                nameof(LinearizabilityChecker),
                $"{description} saw position {position}, although position {startPosition} was answered before it was asked for"
            );
        }

        HighestAcknowledgedPosition = Math.Max(HighestAcknowledgedPosition, position);
    }
}
