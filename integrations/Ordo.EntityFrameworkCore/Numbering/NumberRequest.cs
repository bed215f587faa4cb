using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Requests the number of a pending document, and classifies the failures.</summary>
internal static class NumberRequest
{
    /// <summary>Returns the handle for a record's sequence and series.</summary>
    /// <exception cref="ArgumentException">The name or the series is invalid.</exception>
    public static ISequence GetSequence(IOrdoClient client, NumberingRecord record)
    {
        var sequence = client.GetSequence(record.Sequence!, mustExist: true);
        return record.Series is null ? sequence : sequence.WithSeries(record.Series);
    }

    /// <summary>Queues the request before it returns, so consecutive calls are pipelined in their order.</summary>
    public static async Task<RequestOutcome> SendAsync(
        IOrdoClient client,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await IssueAsync(client, record, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (IsCausedByDocument(error))
        {
            return new RequestOutcome.Rejected(error.Message);
        }
        catch (OrdoException error) when (error is OrdoRejectedException or OrdoUnavailableException)
        {
            return new RequestOutcome.Postponed(error.Message);
        }
        catch (OrdoOutcomeUnknownException error)
        {
            return new RequestOutcome.Unresolved(error.Message);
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

    private static async Task<RequestOutcome> IssueAsync(
        IOrdoClient client,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        var sequence = GetSequence(client, record);
        var key = $"{record.Key}";
        try
        {
            var number = await sequence
                .NextNumberAsync(record.Date.GetValueOrDefault(), key, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return new RequestOutcome.Issued(number);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.KeyReused)
        {
            // No other document has this key, so a request from before a correction has succeeded.
            var earlier = await sequence
                .GetIdempotencyKeyAsync(key, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (earlier is not { Numbers: [var number, ..] })
            {
                throw;
            }

            return earlier.Voided is true
                ? new RequestOutcome.Rejected($"The number {number} was issued for this document, but it is void.")
                : new RequestOutcome.Issued(number);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.FormatMismatch)
        {
            // The document is not the cause if an admin has recreated the sequence without a format.
            var info = await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            return info?.Register is null
                ? new RequestOutcome.Postponed(error.Message)
                : new RequestOutcome.Rejected(error.Message);
        }
    }
}
