using Ordo.Chord.Core.Messages;
using Ordo.Primitives;

namespace Ordo.Chord.Simulator;

/// <summary>One operation of a client on one key: what it wanted, when, and what it was told.</summary>
/// <param name="kind">What was wanted.</param>
/// <param name="text">The text to be saved; no two operations have the same.</param>
/// <param name="startedAt">When it was submitted.</param>
internal sealed class KeyOperation(OperationKind kind, string? text, Instant startedAt)
{
    public OperationKind Kind => kind;

    public string? ValueToWrite => text;

    public Instant StartedAt => startedAt;

    /// <summary>When the client was told; never, while it was not.</summary>
    public Instant CompletedAt { get; private set; } = Instant.DistantFuture;

    /// <summary>What it was told.</summary>
    public OutcomeKind Outcome { get; private set; } = OutcomeKind.Unknown;

    /// <summary>The text it was told, for a read of the text.</summary>
    public string? ReturnedValue { get; private set; }

    /// <summary>Whether it may change the key.</summary>
    public bool IsWrite => kind is OperationKind.PutIfAbsent or OperationKind.Put or OperationKind.Remove;

    /// <summary>Whether the client knows how it ended.</summary>
    public bool IsOutcomeKnown => CompletedAt != Instant.DistantFuture && Outcome != OutcomeKind.Unknown;

    /// <summary>The client is told.</summary>
    public void Complete(Instant completedAt, OutcomeKind outcome, string? returnedText) =>
        (CompletedAt, Outcome, ReturnedValue) = (completedAt, outcome, returnedText);

    /// <inheritdoc/>
    public override string ToString() =>
        $"{kind} {text} [{startedAt} … {(CompletedAt == Instant.DistantFuture ? "" : CompletedAt)}] {(CompletedAt == Instant.DistantFuture ? "" : Outcome)} {ReturnedValue}";
}
