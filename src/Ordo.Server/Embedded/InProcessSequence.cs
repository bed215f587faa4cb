using Ordo.Client;
using Ordo.Server.Grpc;
using Ordo.Server.Http;
using Ordo.StateMachine;

namespace Ordo.Server.Embedded;

/// <summary>
/// A sequence of a member in the same process; the client library's limits hold before anything is asked.
/// </summary>
internal sealed class InProcessSequence(InProcessInvoker invoker, string name, bool mustExist) : ISequence
{
    public string Name => name;

    public ValueTask<long> NextAsync(string? idempotencyKey = null, CancellationToken cancellationToken = default)
    {
        var command = CreateNextIdsCommand(1, idempotencyKey);
        return OrdoClientTelemetry.HasNextIdCallListeners
            ? GetFirstIdAsync(AllocateWithTelemetryAsync(command, cancellationToken))
            : invoker.SubmitNextOrPublishAsync(
                command,
                static (in result) => result.FirstIdOrOffset,
                cancellationToken
            );
    }

    public ValueTask<IdRange> NextAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    )
    {
        var command = CreateNextIdsCommand(count, idempotencyKey);
        return OrdoClientTelemetry.HasNextIdCallListeners
            ? AllocateWithTelemetryAsync(command, cancellationToken)
            : AllocateIdsAsync(command, cancellationToken);
    }

    public async Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckSequenceSettings(start, step, keyRetention);
        var retentionMs = keyRetention is { } retention ? (long)retention.TotalMilliseconds : (long?)null;
        var result = await invoker.ExecuteCommandAsync(
            new CreateSequenceCommand(name, start, step, retentionMs),
            isIdempotent: true,
            cancellationToken
        );
        return ClientModelMapper.ToSequenceInfo(name, result);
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
        var command = new IssueNumbersCommand(name, date, count, idempotencyKey);
        return OrdoClientTelemetry.HasNextIdCallListeners
            ? OrdoClientTelemetry.MeasureNextIdCallAsync(name, count, () =>
                AllocateIdsAsync(command, cancellationToken)
            )
            : AllocateIdsAsync(command, cancellationToken);
    }

    public Task VoidNumberAsync(string number, string reason, CancellationToken cancellationToken = default) =>
        ValidateAndExecuteAsync(new VoidNumberCommand(name, number, reason), isIdempotent: false, cancellationToken);

    public async Task<SequenceInfo> CreateAsync(
        Client.NumberFormat format,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(format);
        ClientLimits.CheckSequenceSettings(format.Start, step: 1, format.KeyRetention);
        var rule = PeriodRule.Parse(
            format.Period == NumberPeriod.Never ? null : format.Period.ToString().ToLowerInvariant(),
            format.YearStart
        );
        var command = new CreateRegisterCommand(
            name,
            format.Format,
            rule,
            format.IsChronological,
            format.Start,
            (long?)format.KeyRetention?.TotalMilliseconds,
            format.PeriodStartIds.Count == 0 ? null : format.PeriodStartIds
        );
        return ClientModelMapper.ToSequenceInfo(
            name,
            await ValidateAndExecuteAsync(command, isIdempotent: true, cancellationToken)
        );
    }

    public async Task<SequenceInfo> SetKeyRetentionAsync(
        TimeSpan keyRetention,
        CancellationToken cancellationToken = default
    )
    {
        ClientLimits.CheckKeyRetention(keyRetention);
        return ClientModelMapper.ToSequenceInfo(
            name,
            await invoker.ExecuteCommandAsync(
                new SetKeyRetentionCommand(name, (long)keyRetention.TotalMilliseconds),
                isIdempotent: true,
                cancellationToken
            )
        );
    }

    public Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    ) =>
        invoker.ReadStateAsync(
            state => state.Sequences.TryGet(name, out var found) ? ClientModelMapper.ToSequenceInfo(found) : null,
            readLevel,
            cancellationToken
        );

    public async Task<IdRange?> GetByIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(idempotencyKey);
        ClientLimits.CheckIdempotencyKey(idempotencyKey);
        var found = await invoker.ReadStateAsync(
            state =>
                state.Sequences.TryGetIdempotencyKeyInfo(name, idempotencyKey, state.ClusterTimeMs, out var keyInfo)
                    ? keyInfo
                    : (IdempotencyKeyInfo?)null,
            readLevel,
            cancellationToken
        );
        return found is not { } record ? null
            : record.IsVoided
                ? throw new OrdoRejectedException(
                    OrdoErrorCode.NumberVoided,
                    CommandProblemFactory
                        .FromRegisterResult(SequencesService.CreateNumberVoidedResult(record), name, "")
                        .Detail
                )
            : ClientModelMapper.ToIdRange(record);
    }

    public async Task<bool> RemoveAsync(CancellationToken cancellationToken = default)
    {
        var result = await invoker.ExecuteCommandAsync(
            new RemoveSequenceCommand(name),
            isIdempotent: false,
            cancellationToken
        );
        return result.Status != CommandStatus.NotFound;
    }

    private static async ValueTask<long> GetFirstIdAsync(ValueTask<IdRange> ids) => (await ids).First;

    /// <summary>The same, seen by the meter and the traces of the client library.</summary>
    private ValueTask<IdRange> AllocateWithTelemetryAsync(NextIdsCommand command, CancellationToken cancellation) =>
        OrdoClientTelemetry.MeasureNextIdCallAsync(name, command.Count, () => AllocateIdsAsync(command, cancellation));

    /// <summary>What a remote member would refuse, this one does as well.</summary>
    private Task<CommandResult> ValidateAndExecuteAsync(
        RegisterCommand command,
        bool isIdempotent,
        CancellationToken cancellation
    ) =>
        command.Validate() is { } error
            ? throw new OrdoRejectedException(OrdoErrorCode.InvalidRequest, error)
            : invoker.ExecuteCommandAsync(command, isIdempotent, cancellation);

    private ValueTask<IdRange> AllocateIdsAsync(Command command, CancellationToken cancellation) =>
        invoker.SubmitNextOrPublishAsync(
            command,
            static (in result) => ClientModelMapper.ToIdRange(result),
            cancellation
        );

    private NextIdsCommand CreateNextIdsCommand(int count, string? key)
    {
        ClientLimits.CheckIdCount(count);
        ClientLimits.CheckIdempotencyKey(key);
        return new NextIdsCommand(name, count, !mustExist, key);
    }
}
