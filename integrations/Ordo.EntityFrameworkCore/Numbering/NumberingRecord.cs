using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The numbering state in a document's row.</summary>
/// <remarks>
/// A table has no gaps if every number that Ordo issues reaches a row. A request is therefore sent only for a committed
/// row, and always has that row's idempotency key. The row cannot change its request while it is pending.
/// </remarks>
internal sealed record NumberingRecord
{
    public const int MaxErrorLength = 1000;

    /// <summary>The longest name of a sequence or a tenant.</summary>
    public const int MaxNameLength = 200;

    /// <summary>The ID of an imported number that Ordo can never issue. Other imports have none.</summary>
    public const long LegacyId = 0;

    /// <summary>The timestamp of a row that the package has not written yet. It is the column's default.</summary>
    public const long InitialTimestamp = 1;

    public NumberState State { get; init; }

    public string? Sequence { get; init; }

    /// <summary>The tenant that the document had when it became final, or null without <c>UseTenants</c>.</summary>
    public string? Tenant { get; init; }

    public string? Series { get; init; }

    public DateOnly? Date { get; init; }

    /// <summary>
    /// The idempotency key. It is random, because a restored database reuses its generated IDs. A draft has one too, so
    /// that it gets the same number again after a restore.
    /// </summary>
    public Guid? Key { get; init; }

    /// <summary>
    /// When the document entered its state. Among the numbered documents of a sequence, it strictly increases in the
    /// order in which they were stored. It is also the concurrency token.
    /// </summary>
    public long Timestamp { get; init; }

    /// <summary>Why the last attempt failed, or null. It is only for display.</summary>
    public string? Error { get; init; }

    public string? Number { get; init; }

    /// <summary>
    /// The ID that Ordo has issued, such as 42 for <c>INV-2026-00042</c>. A document has an ID without a number if it
    /// was rejected although that number is issued, for example because the number is out of order.
    /// </summary>
    public long? Id { get; init; }

    /// <summary>Whether the document is not final. An imported row can have a number without a state.</summary>
    public bool IsDraft => State == NumberState.Draft && Number is null;

    /// <summary>Whether the number comes from elsewhere, and Ordo has not been asked to continue after it.</summary>
    public bool IsUnadopted => Number is not null && (Sequence is null || Timestamp == InitialTimestamp);

    /// <summary>Makes a final or corrected document pending.</summary>
    public NumberingRecord Submit(long now) => Enter(NumberState.Pending, now) with { Error = null };

    public NumberingRecord Reject(string reason, long now) => Enter(NumberState.Rejected, now).WithError(reason);

    public NumberingRecord WithError(string reason) =>
        this with
        {
            Error = reason[..Math.Min(reason.Length, MaxErrorLength)],
        };

    /// <summary>Takes the date and series from the register, which can differ from those that were requested.</summary>
    public NumberingRecord WithNumber(DocumentNumber issued, long timestamp) =>
        this with
        {
            State = NumberState.Numbered,
            Timestamp = timestamp,
            Series = issued.Series,
            Date = issued.Date,
            Number = issued.Number,
            Id = issued.Id,
            Error = null,
        };

    private NumberingRecord Enter(NumberState state, long now) =>
        this with
        {
            State = state,
            Timestamp = now == Timestamp ? now + 1 : now,
        };
}
