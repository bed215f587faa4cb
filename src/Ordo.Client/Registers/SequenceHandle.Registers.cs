using Ordo.Protocol.V1;

namespace Ordo.Client;

internal sealed partial class SequenceHandle
{
    public ISequence WithSeries(string series)
    {
        ClientLimits.CheckSeries(series);
        return new SequenceHandle(client, name, mustExist) { Fence = Fence, Series = series };
    }

    public ValueTask<DocumentNumber> NextNumberAsync(
        DateOnly date,
        string? idempotencyKey = null,
        string? reference = null,
        CancellationToken cancellationToken = default
    ) =>
        IssueAsync(
            CreateNumberRequest(date, count: 1, idempotencyKey, reference),
            static share => share.ToNumber(),
            static number => number.Id,
            cancellationToken
        );

    public ValueTask<IReadOnlyList<DocumentNumber>> NextNumbersAsync(
        DateOnly date,
        int count,
        string? idempotencyKey = null,
        string? reference = null,
        CancellationToken cancellationToken = default
    ) =>
        IssueAsync(
            CreateNumberRequest(date, count, idempotencyKey, reference),
            static share => share.ToNumbers(),
            static numbers => numbers[0].Id,
            cancellationToken
        );

    public async Task<DocumentNumber> PreviewNumberAsync(
        DateOnly date,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckNumberRequest(date, count: 1);
        var request = new PreviewNumberRequest
        {
            Name = name,
            Date = date.ToProto(),
            ReadLevel = readLevel.ToProto(),
        };
        if (Series is not null)
        {
            request.Series = Series;
        }

        var reply = await client
            .ReadInvoker.InvokeReadAsync(
                static (member, request, call) => member.Registers.PreviewNumberAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToNumber(index: 0);
    }

    public Task<VoidedNumberInfo> VoidNumberAsync(
        string number,
        string reason,
        CancellationToken cancellationToken = default
    ) => VoidAsync(new VoidNumberRequest { Number = number, Reason = reason }, cancellationToken);

    public Task<VoidedNumberInfo> VoidNumberAsync(
        long id,
        string reason,
        CancellationToken cancellationToken = default
    ) => VoidAsync(new VoidNumberRequest { Id = id, Reason = reason }, cancellationToken);

    public IAsyncEnumerable<RegisterEntry> ListEntriesAsync(
        RegisterFilter? filter = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) => ListEntryPagesAsync(filter, readLevel, cancellationToken).SelectMany(page => page.Entries);

    public IAsyncEnumerable<RegisterEntryPage> ListEntryPagesAsync(
        RegisterFilter? filter = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        filter ??= new RegisterFilter();
        if (filter.Limit is { } limit)
        {
            ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        }

        var request = (filter with { Series = filter.Series ?? Series }).ToRequest();
        request.Name = name;
        request.ReadLevel = readLevel.ToProto();
        return client
            .StreamInvoker.ReadAsync(member => member.Registers.ListEntries(request), cancellationToken)
            .Select(ProtocolMapper.ToModel);
    }

    public Task ClosePeriodAsync(string period, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Registers.ClosePeriodAsync(request, call),
            new ClosePeriodRequest
            {
                Name = name,
                Fence = Fence,
                Period = period,
            },
            cancellationToken
        );

    public Task ClosePeriodsAsync(string throughPeriod, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Registers.ClosePeriodsAsync(request, call),
            new ClosePeriodsRequest
            {
                Name = name,
                Fence = Fence,
                ThroughPeriod = throughPeriod,
            },
            cancellationToken
        );

    public Task ReopenPeriodAsync(string period, CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Registers.ReopenPeriodAsync(request, call),
            new ReopenPeriodRequest
            {
                Name = name,
                Fence = Fence,
                Period = period,
            },
            cancellationToken
        );

    public async Task<int> TrimAsync(string throughPeriod, CancellationToken cancellationToken = default)
    {
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Registers.TrimRegisterAsync(request, call),
                new TrimRegisterRequest
                {
                    Name = name,
                    Fence = Fence,
                    ThroughPeriod = throughPeriod,
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return (int)reply.PeriodCount;
    }

    private NextRequest CreateNumberRequest(DateOnly date, int count, string? idempotencyKey, string? reference)
    {
        ClientLimits.CheckNumberRequest(date, count);
        var request = CreateRequest(count, idempotencyKey);
        request.Date = date.ToProto();
        if (Series is not null)
        {
            request.Series = Series;
        }

        if (reference is not null)
        {
            request.Reference = reference;
        }

        return request;
    }

    private async Task<VoidedNumberInfo> VoidAsync(VoidNumberRequest request, CancellationToken cancellationToken)
    {
        request.Name = name;
        request.Fence = Fence;
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Registers.VoidNumberAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }
}
