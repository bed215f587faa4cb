namespace Ordo.StateMachine;

/// <summary>The IDs that were issued for an idempotency key.</summary>
/// <param name="ExpiresAtMs">The cluster time at which the key's retention ends, in Unix milliseconds.</param>
/// <param name="NumberTemplate">How the numbers of a register are formatted. Null for plain IDs.</param>
/// <param name="IsVoided">Whether one of the numbers has been voided.</param>
public readonly record struct IdempotencyKeyInfo(
    long FirstId,
    long LastId,
    long SequenceStep,
    long ExpiresAtMs,
    NumberTemplate? NumberTemplate = null,
    bool IsVoided = false
);
