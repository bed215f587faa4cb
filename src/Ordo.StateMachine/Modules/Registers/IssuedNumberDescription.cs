using System;

namespace Ordo.StateMachine;

/// <summary>One entry of a register.</summary>
/// <param name="DocumentDate">
/// The date of the document, or null if an operator raised the counter past the number.
/// </param>
/// <param name="IssuedAtMs">
/// When the number was issued, in Unix milliseconds, or 0 if an operator raised the counter past the number.
/// </param>
/// <param name="IdempotencyKey">The key of the request, or empty if it had no key.</param>
/// <param name="VoidedAtMs">When the number was voided, in Unix milliseconds, or 0 if it is not void.</param>
/// <param name="VoidReason">Why the number was voided, or null if it is not void.</param>
public sealed record IssuedNumberDescription(
    string PeriodName,
    long Id,
    string FormattedNumber,
    DateOnly? DocumentDate,
    long IssuedAtMs,
    string IdempotencyKey,
    long VoidedAtMs,
    string? VoidReason,
    string Series = ""
);
