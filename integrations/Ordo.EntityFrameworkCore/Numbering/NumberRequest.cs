using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Requests the number of a pending document, and classifies the failures.</summary>
internal static class NumberRequest
{
    private const int MaxReferenceLength = 100;

    /// <summary>Returns the handle for a record's sequence and series.</summary>
    /// <exception cref="ArgumentException">The name or the series is invalid.</exception>
    public static ISequence GetSequence(IOrdoClient client, NumberingRecord record)
    {
        var sequence = client.GetSequence(record.Sequence!, mustExist: true);
        return record.Series is null ? sequence : sequence.WithSeries(record.Series);
    }

    /// <summary>Queues the request before it returns, so consecutive calls are pipelined in their order.</summary>
    /// <exception cref="OrdoException">The outcome is unknown, or the whole sequence has a problem.</exception>
    public static async Task<RequestOutcome> SendAsync(
        IOrdoClient client,
        DocumentEntry document,
        DocumentRule rule,
        CancellationToken cancellationToken
    )
    {
        var reference = GetReference(document, rule);
        try
        {
            return await IssueAsync(client, document.Original, reference, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (IsCausedByDocument(error))
        {
            return new RequestOutcome.Rejected(error.Message);
        }
    }

    public static bool IsCausedByDocument(Exception error) =>
        error
            is ArgumentException
                or OrdoRejectedException
                {
                    ErrorCode: OrdoErrorCode.Invalid
                        or OrdoErrorCode.PeriodClosed
                        or OrdoErrorCode.Exhausted
                        or OrdoErrorCode.FormatMismatch
                        or OrdoErrorCode.NumberVoided,
                };

    /// <summary>Returns null if Ordo would reject the reference.</summary>
    /// <remarks>
    /// An invalid reference must not reject the document. An earlier request with another reference may have issued its
    /// number, which would be lost if the rejected document were then deleted.
    /// </remarks>
    private static string? GetReference(DocumentEntry document, DocumentRule rule)
    {
        var chosen = rule.GetReference is { } get ? get(document.Entry.Entity) : document.FormatPrimaryKey();
        var text = chosen?.ReplaceLineEndings(" ").Trim() ?? "";
        return text.Length is > 0 and <= MaxReferenceLength && !text.Any(char.IsControl) ? text : null;
    }

    private static async Task<RequestOutcome> IssueAsync(
        IOrdoClient client,
        NumberingRecord record,
        string? reference,
        CancellationToken cancellationToken
    )
    {
        var sequence = GetSequence(client, record);
        var key = $"{record.Key}";
        try
        {
            var number = await sequence
                .NextNumberAsync(record.Date.GetValueOrDefault(), key, reference, cancellationToken)
                .ConfigureAwait(false);
            return new RequestOutcome.Issued(number, number.Replayed);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.KeyReused)
        {
            // No other document has this key, so a request from before a correction or a restore has succeeded.
            var earlier = await sequence
                .GetIdempotencyKeyAsync(key, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (earlier is not { Numbers: [var number, ..] })
            {
                throw;
            }

            return earlier.Voided is true
                ? new RequestOutcome.Rejected($"The number {number} was issued for this document, but it is void.")
                : new RequestOutcome.Issued(number, IsReplayed: true);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.FormatMismatch)
        {
            // The document is not the cause if an admin has recreated the sequence without a format.
            var info = await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            return info?.Register is null
                ? throw new InvalidOperationException(error.Message, error)
                : new RequestOutcome.Rejected(error.Message);
        }
    }
}
