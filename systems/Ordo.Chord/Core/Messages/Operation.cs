namespace Ordo.Chord.Core.Messages;

/// <summary>What a client wants of a key.</summary>
internal enum OperationKind
{
    /// <summary>Who owns its place?</summary>
    Locate,

    /// <summary>Is there a text, and on which node?</summary>
    Find,

    /// <summary>The text.</summary>
    Get,

    /// <summary>A text for the key if it has none.</summary>
    PutIfAbsent,

    /// <summary>A text for the key, whatever it has.</summary>
    Put,

    /// <summary>The key goes.</summary>
    Remove,
}

internal static class OperationKindExtensions
{
    public static bool IsWrite(this OperationKind kind) =>
        kind is OperationKind.PutIfAbsent or OperationKind.Put or OperationKind.Remove;
}

/// <summary>
/// A client's operation on its way to the owner of the key, handed on from node to node (recursive lookup).
/// </summary>
/// <param name="OriginNode">The node that a client asked: the outcome goes straight to it.</param>
/// <param name="OperationId">A random number that stays the same when the operation is sent again.</param>
/// <param name="VisitedNodes">The nodes it passed, the origin first.</param>
/// <param name="IsAddressedToOwner">Whether whoever sent it takes the receiver for the owner.</param>
/// <param name="IsRetry">
/// Whether it may have been done already: it was sent before, or waited somewhere on its way.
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
    /// <summary>As wanted: found, saved, removed.</summary>
    Success,

    /// <summary>Not saved: the key has a text.</summary>
    AlreadyExists,

    /// <summary>Not found, not removed: the key has no text.</summary>
    NotFound,

    /// <summary>Not begun: refused, with the reason.</summary>
    Rejected,

    /// <summary>Nobody answered in time: whether a text was saved or removed is not known.</summary>
    Unknown,
}

/// <summary>The end of an operation.</summary>
/// <param name="Owner">The node that owns the key; null when none was found.</param>
/// <param name="Text">The text, for <see cref="OperationKind.Get"/>.</param>
/// <param name="VisitedNodes">The nodes it passed, the origin first and the owner last.</param>
/// <param name="Error">A sentence, for what was refused or is unknown.</param>
internal sealed record OperationOutcome(
    ulong RequestId,
    OutcomeKind Kind,
    NodeRef? Owner,
    string? Text,
    IReadOnlyList<NodeRef> VisitedNodes,
    string? Error
) : RingMessage;
