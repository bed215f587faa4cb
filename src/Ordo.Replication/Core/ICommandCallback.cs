using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Whether a request that failed may still take effect. See "Kinds of failure" in <c>docs/reference/guarantees.md</c>.
/// </summary>
public enum FailureKind
{
    /// <summary>The request was never proposed. It had no effect, and a retry may succeed.</summary>
    Unavailable,

    /// <summary>The request was proposed, but no result arrived in time. It may take effect, now or later.</summary>
    OutcomeUnknown,

    /// <summary>The request had no effect. A retry fails until the cause is fixed.</summary>
    Rejected,
}

public readonly record struct Failure(FailureKind Kind, string Reason)
{
    /// <summary>
    /// Whether bulk data was rejected because a voter's disk space is low. All members would reject it.
    /// </summary>
    public bool IsDiskSpaceLow { get; init; }
}

/// <summary>Receives the outcome of a command.</summary>
/// <remarks>
/// The member calls exactly one of these methods, once, on its event loop. The method must not block.
/// </remarks>
public interface ICommandCallback
{
    /// <summary>The command has a result. This member's state already includes its effect.</summary>
    /// <param name="result">The result, which may be a rejection.</param>
    /// <param name="position">
    /// The command's position among all applied commands (see <see cref="IStateView.Position"/>). For a batch, it is
    /// the position of the last command. Sometimes the member answers without applying the command, for example with a
    /// result that it finds in a snapshot. The value is then the current position of the member's state. In every case,
    /// the listeners have already received all events up to this position.
    /// </param>
    void OnCompleted(in CommandResult result, ulong position);

    void OnFailed(in Failure failure);
}

/// <summary>Performs a read.</summary>
/// <remarks>
/// The member calls exactly one of these methods, once, on its event loop. The method must not block.
/// </remarks>
public interface IStateReadCallback
{
    /// <summary>Reads the state. All events up to <see cref="IStateView.Position"/> have been delivered.</summary>
    /// <param name="state">Read-only access to the live state. Do not use it after this call returns.</param>
    /// <exception cref="HistoryReadException">The member then also calls <see cref="OnFailed"/>.</exception>
    void OnReadReady(IStateView state);

    void OnFailed(in Failure failure);
}

/// <summary>Receives the events of a member's state, on the member's event loop. It must not block.</summary>
public interface IStateListener
{
    /// <summary>
    /// Receives the events of one step in log order, before any reply or read of that step. The method is not called
    /// for a step without events.
    /// </summary>
    /// <param name="events">The events. The list is valid only during the call.</param>
    /// <param name="state">The state after all of these events. It must not be kept.</param>
    void OnEvents(IReadOnlyList<StateEvent> events, IStateView state);
}
