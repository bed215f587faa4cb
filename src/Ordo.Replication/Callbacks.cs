using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>Whether a request that failed may still take effect (docs/GUARANTEES.md, "Two kinds of failure").</summary>
public enum FailureKind
{
    /// <summary>It was refused before it was submitted: it has no effect and never will.</summary>
    Unavailable,

    /// <summary>It was submitted and its outcome was not seen in time: it may take effect, now or later.</summary>
    OutcomeUnknown,

    /// <summary>
    /// It asks for what cannot be: it has no effect, and will have none when it is repeated as things are.
    /// </summary>
    Rejected,
}

public readonly record struct Failure(FailureKind Kind, string Reason);

/// <summary>
/// Who waits for the result of a command. Called exactly once, from the member's loop: it hands over and returns.
/// </summary>
public interface ICommandCallback
{
    /// <summary>The command was ordered, and this member's state has applied it.</summary>
    void OnCompleted(in CommandResult result);

    void OnFailed(in Failure failure);
}

/// <summary>Who waits for a read. Exactly one of the two is called, from the member's loop.</summary>
public interface IStateReadCallback
{
    /// <summary>Reads the state. It must be quick, change nothing and keep no reference to the state.</summary>
    void OnReadReady(OrdoState state);

    void OnFailed(in Failure failure);
}
