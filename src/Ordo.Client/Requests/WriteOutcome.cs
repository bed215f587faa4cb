using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Decides whether a write that has not succeeded may have taken effect. It is a pure state machine.</summary>
/// <remarks>
/// "Rejected" and "unavailable" guarantee that no attempt has an effect, now or later. An error usually describes only
/// one attempt, so each error of a write must pass through <see cref="ToException"/>. A write starts in the default
/// state.
/// </remarks>
/// <param name="IsAwaitingReply">Whether an attempt is in flight.</param>
/// <param name="IsInDoubt">Whether an attempt has ended without proof that it had no effect.</param>
internal readonly record struct WriteOutcome(bool IsAwaitingReply, bool IsInDoubt)
{
    public bool MayHaveTakenEffect => IsAwaitingReply || IsInDoubt;

    public WriteOutcome AfterSending() => new(IsAwaitingReply: true, IsInDoubt: MayHaveTakenEffect);

    /// <summary>Ends the attempt in flight, if there is one, without a reply.</summary>
    /// <param name="mayHaveBeenAccepted">False only if it is certain that no member has accepted the attempt.</param>
    public WriteOutcome AfterNoReply(bool mayHaveBeenAccepted) =>
        new(IsAwaitingReply: false, IsInDoubt: IsInDoubt || (IsAwaitingReply && mayHaveBeenAccepted));

    /// <summary>Ends the attempt in flight with a member's error.</summary>
    /// <param name="hasSession">Whether the attempts have the same request number in one client session.</param>
    public WriteOutcome AfterError(OrdoErrorCode code, bool hasSession)
    {
        var error = ErrorTable.Get(code);
        if (hasSession && error.IsStoredInSession)
        {
            // Every attempt gets the stored rejection. Nothing else removes doubt, because the success of an earlier
            // attempt can be the very reason why a later one is rejected.
            return default;
        }

        var hadNoEffect =
            error.Kind is FailureKind.Rejected or FailureKind.Unavailable || (hasSession && code.RequiresNewSession());
        return new(IsAwaitingReply: false, IsInDoubt: IsInDoubt || !hadNoEffect);
    }

    /// <summary>Ends the attempt in flight with the failure of its unary call.</summary>
    public WriteOutcome AfterFailedCall(MemberCallException failure, bool hasSession) =>
        failure.ErrorCode is { } code
            ? AfterError(code, hasSession)
            : AfterNoReply(mayHaveBeenAccepted: failure.WasRequestSent && failure.ToRejectionOrNull() is null);

    /// <summary>Returns the error for the caller, given the reason why the client has stopped trying.</summary>
    public OrdoException ToException(OrdoException cause) =>
        MayHaveTakenEffect
            ? new OrdoOutcomeUnknownException($"The request may have taken effect. {cause.Message}", cause)
            : cause;
}
