namespace Ordo.Systems.Labs.Chord.Core.Messages;

/// <summary>The operations that a client can perform on a key.</summary>
internal enum OperationKind
{
    /// <summary>Finds the owner of the key's ID.</summary>
    Locate,

    /// <summary>Finds the owner and checks whether the key exists.</summary>
    Find,

    /// <summary>Reads the value.</summary>
    Get,

    /// <summary>Stores a value only if the key does not exist.</summary>
    PutIfAbsent,

    /// <summary>Stores a value, replacing any existing one.</summary>
    Put,

    /// <summary>Removes the key.</summary>
    Remove,
}

internal static class OperationKindExtensions
{
    public static bool IsWrite(this OperationKind kind) =>
        kind is OperationKind.PutIfAbsent or OperationKind.Put or OperationKind.Remove;
}

/// <summary>A client operation, which nodes forward until it reaches the key's owner (recursive lookup).</summary>
/// <param name="OriginNode">The node that the client called. The outcome is sent directly to it.</param>
/// <param name="OperationId">A random ID that stays the same across retries.</param>
/// <param name="VisitedNodes">
/// The nodes that the operation has passed through, starting with the node that the client called.
/// </param>
/// <param name="IsAddressedToOwner">Whether the sender considers the receiver to be the owner.</param>
/// <param name="IsRetry">
/// Whether the operation was resent or deferred. If so, another attempt may already have been applied.
/// </param>
internal sealed record Operation(
    NodeRef OriginNode,
    ulong RequestId,
    OperationKind Kind,
    string Key,
    RingId KeyId,
    string? Text,
    ulong OperationId,
    IReadOnlyList<NodeRef> VisitedNodes,
    bool IsAddressedToOwner,
    bool IsRetry
) : RingMessage;

/// <summary>How an operation ended.</summary>
internal enum OutcomeKind
{
    /// <summary>The key was found, saved or removed.</summary>
    Success,

    /// <summary>The value was not saved because the key exists.</summary>
    AlreadyExists,

    /// <summary>The key does not exist.</summary>
    NotFound,

    /// <summary>The operation was not started and had no effect.</summary>
    Rejected,

    /// <summary>The operation may or may not have taken effect, for example after a timeout.</summary>
    Unknown,
}

/// <summary>The result of an operation.</summary>
/// <param name="Owner">The node that owns the key, or null if no owner was found.</param>
/// <param name="Text">The value, for <see cref="OperationKind.Get"/>.</param>
/// <param name="VisitedNodes">The path from the node that the client called to the key's owner.</param>
/// <param name="Error">The reason for a rejected or unknown outcome.</param>
internal sealed record OperationOutcome(
    ulong RequestId,
    OutcomeKind Kind,
    NodeRef? Owner,
    string? Text,
    IReadOnlyList<NodeRef> VisitedNodes,
    string? Error
) : RingMessage;
