using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Messages;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>Records one client operation on one key, with its timing and result.</summary>
/// <param name="kind">The kind of operation.</param>
/// <param name="text">The value to write, which is unique to this operation.</param>
/// <param name="startedAt">The simulated time at which the client submitted the operation.</param>
internal sealed class KeyOperation(OperationKind kind, string? text, Instant startedAt)
{
    public OperationKind Kind => kind;

    public string? ValueToWrite => text;

    public Instant StartedAt => startedAt;

    /// <summary>The time of the response, or the distant future if there was none.</summary>
    public Instant CompletedAt { get; private set; } = Instant.DistantFuture;

    public OutcomeKind Outcome { get; private set; } = OutcomeKind.Unknown;

    /// <summary>The value that a read returned.</summary>
    public string? ReturnedValue { get; private set; }

    public bool IsWrite => kind is OperationKind.PutIfAbsent or OperationKind.Put or OperationKind.Remove;

    public bool IsOutcomeKnown => CompletedAt != Instant.DistantFuture && Outcome != OutcomeKind.Unknown;

    /// <summary>Records the response that the client received.</summary>
    public void Complete(Instant completedAt, OutcomeKind outcome, string? returnedText) =>
        (CompletedAt, Outcome, ReturnedValue) = (completedAt, outcome, returnedText);

    /// <inheritdoc/>
    public override string ToString() =>
        $"{kind} {text} [{startedAt} … {(CompletedAt == Instant.DistantFuture ? "" : CompletedAt)}] {(CompletedAt == Instant.DistantFuture ? "" : Outcome)} {ReturnedValue}";
}
