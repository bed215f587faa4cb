using Ordo.Client.Declarations;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Implements <see cref="ISequence"/> for one name. The sequence's state stays in the cluster.</summary>
internal sealed partial class SequenceHandle(OrdoClient client, string name, bool mustExist) : ISequence
{
    private readonly DeclarationState? _declaration = client.Declarations?.Find(Declaration.SequenceKind, name);

    /// <summary>
    /// All calls for one ID without an idempotency key share this request, which avoids an allocation.
    /// </summary>
    private NextRequest? _singleIdRequest;

    public string Name => name;

    private Fence? Fence { get; init; }

    private string? Series { get; init; }

    public ISequence WithFence(LockFence fence) =>
        new SequenceHandle(client, name, mustExist) { Fence = fence.ToProto(), Series = Series };

    public ValueTask<long> NextAsync(string? idempotencyKey = null, CancellationToken cancellationToken = default) =>
        IssueAsync(
            GetIdRequest(count: 1, idempotencyKey),
            static share => share.FirstId,
            static id => id,
            cancellationToken
        );

    public ValueTask<IdRange> NextRangeAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    ) =>
        IssueAsync(
            GetIdRequest(count, idempotencyKey),
            static share => share.ToIdRange(),
            static ids => ids.First,
            cancellationToken
        );

    public async Task<SequenceInfo> CreateAsync(
        SequenceOptions? options = null,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Sequences.CreateSequenceAsync(request, call),
                (options ?? new SequenceOptions()).ToRequest(name, Fence),
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public async Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Sequences.GetSequenceAsync(request, call),
                new GetSequenceRequest { Name = name, ReadLevel = readLevel.ToProto() },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply?.ToModel();
    }

    public async Task<SequenceInfo> UpdateAsync(SequenceUpdate update, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        ClientLimits.CheckKeyRetention(update.KeyRetention);
        var request = update switch
        {
            { KeyRetention: { } retention, Format: null } => new UpdateSequenceRequest
            {
                KeyRetention = retention.ToProto(),
            },
            { KeyRetention: null, Format: { } format } => new UpdateSequenceRequest { Format = format },
            _ => throw new ArgumentException("Set either KeyRetention or Format, but not both.", nameof(update)),
        };
        request.Name = name;
        request.Fence = Fence;
        if (update.FromPeriod is { } fromPeriod)
        {
            ArgumentException.ThrowIfNullOrEmpty(fromPeriod);
            request.FromPeriod = fromPeriod;
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Sequences.UpdateSequenceAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }

    public Task ExpireKeysAsync(CancellationToken cancellationToken = default) =>
        client.WriteInvoker.InvokeAsync(
            static (member, request, call) => member.Sequences.ExpireSequenceKeysAsync(request, call),
            new ExpireSequenceKeysRequest { Name = name, Fence = Fence },
            cancellationToken
        );

    public Task<bool> DeleteAsync(CancellationToken cancellationToken = default) =>
        DeleteAsync(purge: false, cancellationToken);

    public Task<bool> PurgeAsync(CancellationToken cancellationToken = default) =>
        DeleteAsync(purge: true, cancellationToken);

    private Task<bool> DeleteAsync(bool purge, CancellationToken cancellationToken) =>
        Rejections.TryAsync(
            client.WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Sequences.DeleteSequenceAsync(request, call),
                new DeleteSequenceRequest
                {
                    Name = name,
                    Purge = purge,
                    Fence = Fence,
                },
                cancellationToken
            ),
            OrdoErrorCode.SequenceNotFound
        );

    public Task<AdvanceResult> AdvanceAsync(
        string afterNumber,
        string? reason = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(afterNumber);
        return AdvanceAsync(new AdvanceSequenceRequest { AfterNumber = afterNumber }, reason, cancellationToken);
    }

    public Task<AdvanceResult> AdvanceAsync(
        long afterId,
        string? reason = null,
        CancellationToken cancellationToken = default
    ) => AdvanceAsync(new AdvanceSequenceRequest { AfterId = afterId }, reason, cancellationToken);

    public async Task<IdempotencyKeyInfo?> GetIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(idempotencyKey);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var reply = await client
            .ReadInvoker.InvokeReadOrDefaultAsync(
                static (member, request, call) => member.Sequences.GetIdempotencyKeyAsync(request, call),
                new GetIdempotencyKeyRequest
                {
                    Name = name,
                    IdempotencyKey = idempotencyKey,
                    ReadLevel = readLevel.ToProto(),
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply is null
            ? null
            : new IdempotencyKeyInfo
            {
                Ids = reply.ToIdRange(),
                Numbers = reply.ToNumbers(),
                Voided = reply.HasVoided ? reply.Voided : null,
            };
    }

    private NextRequest GetIdRequest(int count, string? idempotencyKey)
    {
        if (Series is not null)
        {
            throw new InvalidOperationException(
                $"A number of the series '{Series}' needs the date of its document. Call NextNumberAsync."
            );
        }

        ClientLimits.CheckIdCount(count);
        if (count == 1 && idempotencyKey is null)
        {
            return _singleIdRequest ??= CreateRequest(count, idempotencyKey);
        }

        return CreateRequest(count, idempotencyKey);
    }

    private NextRequest CreateRequest(int count, string? idempotencyKey)
    {
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var request = new NextRequest
        {
            Name = name,
            Fence = Fence,
            // Implicit creation would give a declared name the default definition.
            MustExist = mustExist || _declaration is not null,
        };
        if (count > 1)
        {
            request.Count = (uint)count;
        }

        if (idempotencyKey is not null)
        {
            request.IdempotencyKey = idempotencyKey;
        }

        return request;
    }

    private ValueTask<TResult> IssueAsync<TResult>(
        NextRequest request,
        Func<ReplyShare, TResult> toResult,
        Func<TResult, long> getFirstId,
        CancellationToken cancellationToken
    ) =>
        OrdoClientTelemetry.HasNextIdCallListeners
            ? IssueWithTelemetryAsync(request, toResult, getFirstId, cancellationToken)
            : client.ExecuteAsync(request, toResult, _declaration, cancellationToken);

    private async ValueTask<TResult> IssueWithTelemetryAsync<TResult>(
        NextRequest request,
        Func<ReplyShare, TResult> toResult,
        Func<TResult, long> getFirstId,
        CancellationToken cancellationToken
    )
    {
        using var call = OrdoClientTelemetry.StartNext(
            name,
            BatchCodec.CountResults(request),
            client.Settings.RealClock
        );
        try
        {
            var result = await client
                .ExecuteAsync(request, toResult, _declaration, cancellationToken)
                .ConfigureAwait(false);
            call.RecordSuccess(getFirstId(result));
            return result;
        }
        catch (Exception failure) when (failure is OrdoException or OperationCanceledException)
        {
            call.RecordFailure(failure);
            throw;
        }
    }

    private async Task<AdvanceResult> AdvanceAsync(
        AdvanceSequenceRequest request,
        string? reason,
        CancellationToken cancellationToken
    )
    {
        request.Name = name;
        request.Fence = Fence;
        if (reason is not null)
        {
            request.Reason = reason;
        }

        var reply = await client
            .WriteInvoker.InvokeAsync(
                static (member, request, call) => member.Sequences.AdvanceSequenceAsync(request, call),
                request,
                cancellationToken
            )
            .ConfigureAwait(false);
        return reply.ToModel();
    }
}
