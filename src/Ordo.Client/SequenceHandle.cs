using System.Globalization;
using Ordo.Client.Connections;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Implements <see cref="ISequence"/> for one sequence name. The sequence's state stays in the cluster.
/// </summary>
internal sealed partial class SequenceHandle(OrdoClient client, string name, bool mustExist) : ISequence
{
    private volatile CachedIssueRequest? _cachedIssueRequest;

    public string Name { get; } = name;

    public bool MustExist { get; } = mustExist;

    private TimeProvider Clock => client.Settings.RealClock;

    /// <summary>The condition on every write, as <c>NAME=TOKEN</c>, or null.</summary>
    public string? Fence { get; private init; }

    /// <summary>The series of this handle, or an empty string.</summary>
    private string Series { get; init; } = "";

    public ISequence WithFence(LockFence fence) =>
        new SequenceHandle(client, Name, MustExist) { Fence = FenceHeader.Format(fence), Series = Series };

    public ValueTask<long> NextAsync(string? idempotencyKey = null, CancellationToken cancellationToken = default)
    {
        ThrowIfSeriesIsSet();
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        if (OrdoClientTelemetry.HasNextIdCallListeners)
        {
            return AwaitFirstIdOfRangeAsync(RequestIdsWithTelemetryAsync(1, idempotencyKey, cancellationToken));
        }

        var request = client.EnqueueNextIdRequest(this, 1, idempotencyKey, cancellationToken);
        return new ValueTask<long>(request, request.ValueTaskVersion);
    }

    public ValueTask<IdRange> NextAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    )
    {
        ThrowIfSeriesIsSet();
        ClientLimits.CheckIdCount(count);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        return OrdoClientTelemetry.HasNextIdCallListeners
            ? RequestIdsWithTelemetryAsync(count, idempotencyKey, cancellationToken)
            : RequestIdsAsync(count, idempotencyKey, cancellationToken);
    }

    public async Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckSequenceSettings(start, step, keyRetention);
        var request = new CreateRequest
        {
            Name = Name,
            Start = start,
            Step = step,
            KeyRetentionMs = (long)(keyRetention?.TotalMilliseconds ?? 0),
        };
        var reply = await WriteAsync(
                static (member, request, options) => member.SequencesClient.CreateAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToSequenceInfo(reply);
    }

    public ValueTask<IdRange> NextAsync(
        DateOnly date,
        string? idempotencyKey = null,
        int count = 1,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckDocumentDateAndNumberCount(date, count);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var issue =
            _cachedIssueRequest is { } cached && cached.Date == date && cached.Count == count
                ? cached.Request
                : CreateAndCacheIssueRequest(date, count);
        return OrdoClientTelemetry.HasNextIdCallListeners
            ? OrdoClientTelemetry.MeasureNextIdCallAsync(Name, count, Clock, () =>
                RequestIdsAsync(issue, idempotencyKey, cancellationToken)
            )
            : RequestIdsAsync(issue, idempotencyKey, cancellationToken);
    }

    /// <summary>
    /// Creates the payload of a request for formatted numbers, and caches it. Consecutive requests usually have the
    /// same date and count, so reusing the payload avoids allocations.
    /// </summary>
    private Issue CreateAndCacheIssueRequest(DateOnly date, int count)
    {
        var issue = new Issue
        {
            Date = date.ToString("O", CultureInfo.InvariantCulture),
            Count = (uint)count,
            Series = Series,
        };
        _cachedIssueRequest = new CachedIssueRequest(date, count, issue);
        return issue;
    }

    public Task<VoidedNumberInfo> VoidNumberAsync(
        string number,
        string reason,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(number);
        return VoidAsync(new VoidRequest { Name = Name, Number = number }, reason, cancellationToken);
    }

    public Task<VoidedNumberInfo> VoidNumberByIdAsync(
        long id,
        string reason,
        CancellationToken cancellationToken = default
    ) => VoidAsync(new VoidRequest { Name = Name, Id = id }, reason, cancellationToken);

    private async Task<VoidedNumberInfo> VoidAsync(
        VoidRequest request,
        string reason,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(reason);
        request.Reason = reason;
        var reply = await WriteAsync(
                static (member, request, options) => member.RegistersClient.VoidAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new VoidedNumberInfo(reply.Number, reply.Id);
    }

    public async Task<SequenceInfo> CreateAsync(NumberFormat format, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(format);
        ClientLimits.CheckSequenceSettings(format.Start, step: 1, format.KeyRetention);
        ClientLimits.CheckMaxNumberLength(format.MaxLength);
        var request = new CreateRegisterRequest
        {
            Name = Name,
            Format = format.Format,
            Period = format.Period == NumberPeriod.Never ? "" : format.Period.ToString().ToLowerInvariant(),
            YearStart = format.YearStart,
            Chronological = format.IsChronological,
            Start = format.Start,
            MaxLength = (uint)(format.MaxLength ?? 0),
            KeyRetentionMs = (long)(format.KeyRetention?.TotalMilliseconds ?? 0),
            PeriodStartIds = { format.PeriodStartIds.ToDictionary() },
        };
        var reply = await WriteAsync(
                static (member, request, options) => member.RegistersClient.CreateAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToSequenceInfo(reply);
    }

    public async Task<SequenceInfo> SetKeyRetentionAsync(
        TimeSpan keyRetention,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckKeyRetention(keyRetention);
        var request = new SetKeyRetentionRequest { Name = Name, KeyRetentionMs = (long)keyRetention.TotalMilliseconds };
        var reply = await WriteAsync(
                static (member, request, options) => member.SequencesClient.SetKeyRetentionAsync(request, options),
                request,
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return ProtocolMapper.ToSequenceInfo(reply);
    }

    public async Task<AdvanceResult> AdvanceAsync(string after, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(after);
        var reply = await WriteAsync(
                static (member, request, options) => member.SequencesClient.AdvanceAsync(request, options),
                new AdvanceRequest { Name = Name, After = after },
                static (request, session) => request.Session = session,
                cancellationToken
            )
            .ConfigureAwait(false);
        return new AdvanceResult { PreviousNext = reply.PreviousNext, Next = reply.Next };
    }

    public async Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .UnaryInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.SequencesClient.GetAsync(request, options),
                new GetRequest { Name = Name, Level = ProtocolMapper.ToProtoLevel(readLevel) },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : ProtocolMapper.ToSequenceInfo(reply);
    }

    public async Task<IdRange?> GetByIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(idempotencyKey);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var reply = await client
            .UnaryInvoker.InvokeReadOrDefaultAsync(
                static (member, request, options) => member.SequencesClient.GetKeyAsync(request, options),
                new GetKeyRequest
                {
                    Name = Name,
                    Key = idempotencyKey,
                    Level = ProtocolMapper.ToProtoLevel(readLevel),
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null ? null : ProtocolMapper.ToIdRange(reply);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await WriteAsync(
                    static (member, request, options) => member.SequencesClient.RemoveAsync(request, options),
                    new RemoveRequest { Name = Name },
                    static (request, session) => request.Session = session,
                    cancellationToken
                )
                .ConfigureAwait(false);
            return true;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.SequenceNotFound)
        {
            return false;
        }
    }

    private static async ValueTask<long> AwaitFirstIdOfRangeAsync(ValueTask<IdRange> ids) =>
        (await ids.ConfigureAwait(false)).First;

    private void ThrowIfSeriesIsSet()
    {
        if (Series.Length > 0)
        {
            throw new InvalidOperationException(
                $"A number of the series '{Series}' needs the date of its document. Pass a date to NextAsync."
            );
        }
    }

    /// <summary>Sends a unary write with this handle's fence.</summary>
    private Task<TReply> WriteAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest request,
        Action<TRequest, SessionRequest> setSession,
        CancellationToken cancellationToken
    ) => client.WriteInvoker.InvokeWriteAsync(FenceHeader.AddTo(method, Fence), request, setSession, cancellationToken);

    private ValueTask<IdRange> RequestIdsAsync(int count, string? idempotencyKey, CancellationToken cancellationToken)
    {
        var request = client.EnqueueNextIdRequest(this, count, idempotencyKey, cancellationToken);
        return new ValueTask<IdRange>(request, request.ValueTaskVersion);
    }

    private ValueTask<IdRange> RequestIdsAsync(Issue issue, string? idempotencyKey, CancellationToken cancellationToken)
    {
        var request = client.EnqueuePayloadRequest(
            Name,
            mustExist: true,
            issue,
            expectedOffset: null,
            idempotencyKey,
            Fence,
            cancellationToken
        );
        return new ValueTask<IdRange>(request, request.ValueTaskVersion);
    }

    // This is a separate method so that calls without telemetry allocate no closure.
    private ValueTask<IdRange> RequestIdsWithTelemetryAsync(
        int count,
        string? idempotencyKey,
        CancellationToken cancellationToken
    ) =>
        OrdoClientTelemetry.MeasureNextIdCallAsync(Name, count, Clock, () =>
            RequestIdsAsync(count, idempotencyKey, cancellationToken)
        );

    private sealed record CachedIssueRequest(DateOnly Date, int Count, Issue Request);
}
