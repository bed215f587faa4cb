using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Reads the counters of a register, of which its description has only the newest 10,000.</summary>
internal static class RegisterCounters
{
    private const int SeriesPerPage = 10_000;

    /// <summary>Returns the counters, newest first. Only trimmed or unused ones can be missing.</summary>
    public static async Task<List<RegisterPeriodInfo>> ListAsync(
        OrdoClient client,
        SequenceInfo sequence,
        CancellationToken stop
    )
    {
        var counters = sequence.Register?.Periods.Reverse().ToList() ?? [];
        while (
            sequence.Register is { OmittedPeriodCount: > 0 }
            && await FindEarlierPeriodAsync(client.GetSequence(sequence.Name), counters, stop).ConfigureAwait(false)
                is { } period
        )
        {
            var reply = await ReadPeriodAsync(client, sequence.Name, period, limit: null, stop).ConfigureAwait(false);

            // The description can end in the middle of a period's series.
            counters.RemoveAll(counter => counter.Name == period);
            counters.AddRange(reply.Counters.Select(ProtocolMapper.ToModel).Reverse());
        }

        return counters;
    }

    /// <summary>Joins the pages of a period. The position and the totals are those of the first page.</summary>
    /// <param name="limit">The most series to read, or null for all.</param>
    public static async Task<GetPeriodResponse> ReadPeriodAsync(
        OrdoClient client,
        string name,
        string period,
        int? limit,
        CancellationToken stop
    )
    {
        GetPeriodResponse? joined = null;
        var after = "";
        do
        {
            var page = await client
                .ReadInvoker.InvokeReadAsync(
                    static (member, request, call) => member.Registers.GetPeriodAsync(request, call),
                    new GetPeriodRequest
                    {
                        Name = name,
                        Period = period,
                        Limit = (uint)(limit ?? SeriesPerPage),
                        After = after,
                    },
                    stop
                )
                .ConfigureAwait(false);
            joined?.Counters.AddRange(page.Counters);
            joined ??= page;
            after = page.NextAfter;
        } while (limit is null && after.Length > 0);

        return joined;
    }

    private static async Task<string?> FindEarlierPeriodAsync(
        ISequence sequence,
        List<RegisterPeriodInfo> counters,
        CancellationToken stop
    )
    {
        var oldest = counters.FindLast(counter => counter.FirstNumber is not null);
        if (oldest is { Trimmed: true })
        {
            return null;
        }

        var filter = new RegisterFilter
        {
            After = oldest?.FirstNumber,
            Descending = true,
            Limit = 1,
        };
        var entry = await sequence
            .ListEntriesAsync(filter, cancellationToken: stop)
            .FirstOrDefaultAsync(stop)
            .ConfigureAwait(false);
        return entry?.Period;
    }
}
