namespace Ordo.StateMachine;

/// <summary>A change of the state. Modules define their own events, and emit them while a command is applied.</summary>
/// <remarks>
/// Applying a command yields the same events in the same order on every member. Events are not stored, and a command
/// that only replays a stored result yields none of its own.
/// </remarks>
public abstract record StateEvent
{
    private protected StateEvent() { }

    /// <summary>
    /// The <see cref="IStateView.Position"/> of the command that made the change. All events of one command have the
    /// same position.
    /// </summary>
    public ulong Position { get; internal set; }

    /// <summary>
    /// Selects the waiting reads that this event wakes. For example, a read that waits for new messages uses the topic
    /// name as its key. Null if this kind of event wakes no reads.
    /// </summary>
    public virtual string? WaitKey => null;
}

/// <summary>The member has replaced its state with a snapshot, at startup or from another member.</summary>
/// <remarks>
/// The commands that the snapshot covers yield no events on this member, so anything may have changed. A listener must
/// read the state again.
/// </remarks>
public sealed record SnapshotInstalled : StateEvent
{
    /// <param name="position">The position of the snapshot.</param>
    public SnapshotInstalled(ulong position) => Position = position;
}
