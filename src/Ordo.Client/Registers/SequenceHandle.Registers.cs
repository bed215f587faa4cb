using System.Globalization;
using System.Runtime.CompilerServices;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

internal sealed partial class SequenceHandle
{
    public ISequence WithSeries(string series)
    {
        ClientLimits.CheckSeries(series);
        return new SequenceHandle(client, Name, MustExist) { Fence = Fence, Series = series };
    }

    public async Task<IdRange> PreviewAsync(
        DateOnly date,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckDocumentDateAndNumberCount(date, 1);
        var reply = await client
            .UnaryInvoker.InvokeReadAsync(
                static (member, request, options) => member.RegistersClient.PreviewAsync(request, options),
                new PreviewRequest
                {
                    Name = Name,
                    Date = date.ToString("O", CultureInfo.InvariantCulture),
                    Series = Series,
                    Level = ProtocolMapper.ToProtoLevel(readLevel),
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToIdRange(reply);
    }

    public async Task<IdempotencyKeyStatus?> DescribeIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(idempotencyKey);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var reply = await client
            .UnaryInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.SequencesClient.DescribeKeyAsync(request, options),
                new GetKeyRequest
                {
                    Name = Name,
                    Key = idempotencyKey,
                    Level = ProtocolMapper.ToProtoLevel(readLevel),
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : new IdempotencyKeyStatus(ProtocolMapper.ToIdRange(reply.Ids), reply.Voided);
    }

    public async IAsyncEnumerable<RegisterEntryPage> ReadRegisterAsync(
        RegisterFilter? filter = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        var request = new ReadLinesRequest
        {
            Name = Name,
            Period = filter?.Period ?? "",
            FromId = filter?.FromId ?? 0,
            FromDate = filter?.FromDate?.ToString("O", CultureInfo.InvariantCulture) ?? "",
            ToDate = filter?.ToDate?.ToString("O", CultureInfo.InvariantCulture) ?? "",
            Number = filter?.Number ?? "",
            Series = Series,
            Level = ProtocolMapper.ToProtoLevel(readLevel),
        };
        if (filter?.ToId is { } toId)
        {
            request.ToId = toId;
        }

        var pages = client.StreamInvoker.ReadAsync(
            member => member.RegistersClient.ReadLines(request),
            cancellationToken
        );
        await foreach (var page in pages.ConfigureAwait(false))
        {
            yield return new RegisterEntryPage([.. page.Lines.Select(ProtocolMapper.ToRegisterEntry)], page.Position);
        }
    }

    public Task<SequenceInfo> SetFormatAsync(string format, CancellationToken cancellationToken = default) =>
        SetFormatAsync(format, fromPeriod: null, cancellationToken);

    public async Task<SequenceInfo> SetFormatAsync(
        string format,
        string? fromPeriod,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(format);
        if (fromPeriod is not null)
        {
            ArgumentException.ThrowIfNullOrEmpty(fromPeriod);
        }

        var reply = await WriteAsync(
                static (member, request, options) => member.RegistersClient.SetFormatAsync(request, options),
                new SetFormatRequest
                {
                    Name = Name,
                    Format = format,
                    FromPeriod = fromPeriod ?? "",
                },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToSequenceInfo(reply);
    }

    public Task ClosePeriodAsync(string period, CancellationToken cancellationToken = default) =>
        CloseOrReopenPeriodAsync(period, reopen: false, cancellationToken);

    public Task ReopenPeriodAsync(string period, CancellationToken cancellationToken = default) =>
        CloseOrReopenPeriodAsync(period, reopen: true, cancellationToken);

    public async Task<long> ArchiveAsync(
        ulong position,
        string? period = null,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await WriteAsync(
                static (member, request, options) => member.RegistersClient.ArchiveAsync(request, options),
                new ArchiveRequest
                {
                    Name = Name,
                    Position = position,
                    Period = period ?? "",
                },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.Removed;
    }

    private Task<ClosePeriodReply> CloseOrReopenPeriodAsync(
        string period,
        bool reopen,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(period);
        return WriteAsync(
            static (member, request, options) => member.RegistersClient.ClosePeriodAsync(request, options),
            new ClosePeriodRequest
            {
                Name = Name,
                Period = period,
                Reopen = reopen,
            },
            static (request, session) => request.Session = session,
            cancellationToken
        );
    }
}
