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
            return new RequestOutcome.Issued(await IssueAsync(client, record, cancellationToken).ConfigureAwait(false));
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
                        or OrdoErrorCode.FormatMismatch
                        or OrdoErrorCode.Exhausted
                        or OrdoErrorCode.Exhausted
                        or OrdoErrorCode.NumberVoided,
                };

    private static async Task<IdRange> IssueAsync(
        IOrdoClient client,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        var sequence = GetSequence(client, record);
        var key = $"{record.Key}";
        try
        {
            return await sequence
                .NextAsync(record.Date.GetValueOrDefault(), key, count: 1, cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.KeyReused)
        {
            // No other document has this key, so a request from before a correction has succeeded.
            var earlier = await sequence
                .GetByIdempotencyKeyAsync(key, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (earlier is null)
            {
                throw;
            }

            return earlier.Value;
        }
    }
}
