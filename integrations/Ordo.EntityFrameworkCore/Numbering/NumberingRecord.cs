using System.Diagnostics;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The numbering state in a document's row, and its transitions.</summary>
/// <remarks>
/// <para>
/// A table has no gaps if every number that Ordo issues reaches a row. Three rules ensure that. A request is sent only
/// for a committed row. Every request for a row has the same idempotency key, so one sequence issues at most one number
/// for it. The row changes its sequence only if no request can have issued a number, or can still do so.
/// </para>
/// <para>
/// Each transition is a compare-and-swap on the row's <see cref="Columns.Version"/>. Any number of processes may
/// therefore work on the same document.
/// </para>
/// </remarks>
internal sealed record NumberingRecord
{
    public const int MaxErrorLength = 1000;

    public NumberState State { get; init; }

    public string? Sequence { get; init; }

    public string? Series { get; init; }

    public DateOnly? Date { get; init; }

    /// <summary>The idempotency key. It is random, because a restored database reuses its generated IDs.</summary>
    public Guid? Key { get; init; }

    /// <summary>When a draft was added, or when a final document was last submitted.</summary>
    public long Timestamp { get; init; }

    /// <summary>
    /// How many requests may have issued a number or may still do so. A request is counted before it is sent, and is
    /// subtracted only if it certainly had no effect. A crash can leave the count too high, but never too low.
    /// </summary>
    public int OpenRequests { get; init; }

    /// <summary>Why the last attempt failed, or null.</summary>
    public string? Error { get; init; }

    public string? Number { get; init; }

    /// <summary>The ID within the number, such as 42 for <c>INV-2026-00042</c>.</summary>
    public long? Id { get; init; }

    /// <summary>Whether the document is not final. An imported row can have a number without a state.</summary>
    public bool IsDraft => State == NumberState.Draft && Number is null;

    /// <summary>
    /// Makes a final or corrected document pending. This also counts the request that follows the commit, which saves
    /// that request a transaction.
    /// </summary>
    public NumberingRecord Submit(long timestamp) =>
        this with
        {
            State = NumberState.Pending,
            Timestamp = timestamp,
            OpenRequests = OpenRequests + 1,
            Error = null,
        };

    /// <summary>Counts another request, if the document still needs one.</summary>
    public NumberingRecord BeginRequest() =>
        State == NumberState.Pending ? this with { OpenRequests = OpenRequests + 1 } : this;

    /// <summary>Applies the outcome of a counted request. A failure must be applied at most once.</summary>
    /// <param name="request">The record for which the request was sent. The row may have changed since then.</param>
    public NumberingRecord EndRequest(NumberingRecord request, RequestOutcome outcome)
    {
        if (State == NumberState.Numbered)
        {
            return this;
        }

        return outcome switch
        {
            RequestOutcome.Issued issued => StoreNumber(request, issued.Number),
            RequestOutcome.Failed failed => RecordFailure(request, failed),
            _ => throw new UnreachableException(),
        };
    }

    /// <summary>Stores the number even after a correction or a rejection, to avoid a gap.</summary>
    private NumberingRecord StoreNumber(NumberingRecord request, DocumentNumber issued) =>
        this with
        {
            State = NumberState.Numbered,
            Sequence = request.Sequence,
            Series = issued.Series,
            Date = issued.Date,
            Number = issued.Number,
            Id = issued.Id,
            OpenRequests = 0,
            Error = null,
        };

    private NumberingRecord RecordFailure(NumberingRecord request, RequestOutcome.Failed failed)
    {
        var counted = failed is RequestOutcome.Unresolved ? this : this with { OpenRequests = OpenRequests - 1 };
        var isOutdated = Timestamp != request.Timestamp || State != NumberState.Pending;
        if (isOutdated)
        {
            return counted;
        }

        return counted with
        {
            State = failed is RequestOutcome.Rejected ? NumberState.Rejected : NumberState.Pending,
            Error = failed.Reason[..Math.Min(failed.Reason.Length, MaxErrorLength)],
        };
    }
}
