using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// The registers of all sequences that have one: numbers as people print them, and what became of each.
/// </summary>
public sealed partial class RegisterTable : IStateMachineModule
{
    private static readonly Dictionary<string, long> NoPeriodStartIds = [];

    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys;
    private readonly SequenceTable _sequences;
    private Register? _lastLoadedRegister;
    private Period? _lastLoadedPeriod;

    internal RegisterTable(
        IncrementalStateHash contentHash,
        StateLimits limits,
        QuotaTable quotas,
        IdempotencyKeyStore keys,
        SequenceTable sequences
    ) =>
        (_contentHash, _limits, _quotas, _idempotencyKeys, _sequences) = (contentHash, limits, quotas, keys, sequences);

    /// <summary>How many numbers all registers hold that are not archived.</summary>
    public int RetainedNumberCount => (int)_quotas.GetUsage(QuotaResource.Registers).RecordCount;

    void IStateMachineModule.RemoveExpired(long timeMs) { }

    CommandResult IStateMachineModule.ExecuteCommand(in EncodedCommand command, CommandContext context)
    {
        var fields = command.FieldReader;
        var wallClockMs = command.Header.WallClockMs.GetValueOrDefault();
        if (command.Kind == CommandKind.IssueNumbers)
        {
            return IssueNumbers(IssueNumbersCommandFields.Read(ref fields), wallClockMs, context);
        }

        if (command.Kind == CommandKind.ReleaseRegisterFence)
        {
            return CommandResult.FromStatus(
                ReleaseRestoreFence(ReleaseFenceCommand.ReadWithLastUsedNumbers(ref fields), context)
            );
        }

        var request = RegisterCommand.Read(command.Kind, ref fields);
        if (request is CreateRegisterCommand create)
        {
            return CreateRegister(create, context);
        }

        return _sequences.Find(request.RegisterName) is not { } sequence
                ? CommandResult.FromStatus(CommandStatus.NotFound)
            : sequence.NumberRegister is not { } register ? CommandResult.FromStatus(CommandStatus.RegisterNotFound)
            : request switch
            {
                SetFormatCommand set => SetFormat(register, set.FormatPattern, context),
                VoidNumberCommand voidCommand => VoidNumber(sequence, register, voidCommand, context, wallClockMs),
                ClosePeriodCommand close => CloseOrReopenPeriod(register, close, context, wallClockMs),
                _ => RemoveArchivedNumbers(register, (ArchiveNumbersCommand)request),
            };
    }

    /// <summary>
    /// Gives the next numbers of the date's period, or what the key got before. A refused request changes nothing.
    /// </summary>
    private CommandResult IssueNumbers(in IssueNumbersCommandFields request, long wallClockMs, CommandContext context)
    {
        var sequence = _sequences.Find(request.RegisterName);
        if (
            sequence?.NumberRegister is { } existingRegister
            && TryFindIdempotencyRecord(sequence, request.IdempotencyKey, context.ClusterTimeMs, out var keyRecord)
        )
        {
            return CreateReplayedResult(existingRegister, keyRecord, request.Count);
        }

        if (sequence?.NumberRegister is not { } register)
        {
            return _sequences.CanIssueIds(request.RegisterName, sequence, createIfMissing: false, out var rejection)
                ? CommandResult.FromStatus(CommandStatus.RegisterNotFound)
                : rejection;
        }

        var periodStart = register.Row.PeriodRule.GetPeriodStartDate(request.DocumentDate);
        var period = register.FindPeriod(periodStart);
        var isClosed = period?.Row.ClosedAtMs > 0; // Reported first, because releasing a closed period would not help.
        if (
            !isClosed
            && _sequences.RestoreFences.FindEffectiveFence(register.Row.RegisterName, periodStart)
                is { IsActive: true } fence
        )
        {
            return CommandResult.FromStatus(CommandStatus.FencedAfterRestore) with
            {
                LastIdOrOffset = register.GetLastIssuedId(period),
                IdempotencyKeyExpiresAtMs = fence.BackupTimeMs,
                NumberTemplate = register.GetNumberTemplate(request.DocumentDate),
            };
        }

        if (
            CheckPeriodOpenAndNotExhausted(register.GetLastIssuedId(period), period, request)
            is var status
                and not CommandStatus.Ok
        )
        {
            return CommandResult.FromStatus(status) with { IdempotencyKeyExpiresAtMs = period?.Row.ClosedAtMs ?? 0 };
        }

        var usage = MemoryFootprint.ForIssuedNumbers(request.Count, request.IdempotencyKey.Length);
        if (period is null)
        {
            usage = usage.Plus(MemoryFootprint.ForRegisterPeriod(request.RegisterName.Length));
        }

        if (
            (CheckQuota(usage, context) ?? _idempotencyKeys.CheckQuota(request.IdempotencyKey, context)) is
            { } quotaRejection
        )
        {
            return quotaRejection;
        }

        period ??= register.CreatePeriod(periodStart, context);
        var date =
            register.Row.EnforcesDateOrder && period.Row.LastDocumentDate > request.DocumentDate
                ? period.Row.LastDocumentDate
                : request.DocumentDate;
        var first = period.Row.LastIssuedId + 1;
        register.IssueNumbers(period, request.Count, date, context, wallClockMs, request.IdempotencyKey);
        var expiresAtMs = request.IdempotencyKey.IsEmpty
            ? 0
            : _sequences.StoreIdempotencyKey(
                sequence,
                request.IdempotencyKey,
                new RequestFingerprint(request.Count, date),
                first,
                context
            );
        return CreateSuccessResult(
            first,
            request.Count,
            expiresAtMs,
            period.GetNumberTemplate(date, register.GetFormat(periodStart))
        );
    }

    private static CommandStatus CheckPeriodOpenAndNotExhausted(
        long last,
        Period? period,
        in IssueNumbersCommandFields request
    ) =>
        period?.Row.ClosedAtMs > 0 ? CommandStatus.PeriodClosed
        : last >= long.MaxValue - request.Count ? CommandStatus.SequenceExhausted // One stays free, so that there is a next one to speak of.
        : CommandStatus.Ok;

    private CommandResult? CheckQuota(QuotaUsage additional, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Registers, context.User, additional);

    private CommandResult CreateRegister(CreateRegisterCommand create, CommandContext context)
    {
        var rule = create.PeriodRule;
        if (_sequences.Find(create.RegisterName) is { } sequence)
        {
            var row = sequence.Row;
            var isSame =
                sequence.NumberRegister is { } register
                && register.Row.PeriodRule == rule
                && register.Row.EnforcesDateOrder == create.IsChronological
                && row.StartId == create.StartId
                && register.FormatRows.Any(format => format.FormatPattern == create.FormatPattern)
                && (create.StartIdsByPeriodName ?? NoPeriodStartIds).All(start =>
                    rule.TryParsePeriodName(start.Key, out var periodStart)
                    && register.FindPeriod(periodStart)?.Row.StartId == start.Value
                )
                && (create.IdempotencyKeyRetentionMs ?? row.IdempotencyKeyRetentionMs) == row.IdempotencyKeyRetentionMs;
            return SequenceTable.CreateResultWithSequenceSettings(
                isSame ? CommandStatus.Ok : CommandStatus.ConfigurationMismatch,
                sequence.RowWithEffectiveLastId
            ) with
            {
                AlreadyExisted = true,
            };
        }

        if (!context.HasAdminPermissionOn(create.RegisterName))
        {
            return CommandResult.FromStatus(CommandStatus.Forbidden);
        }

        var nameLength = create.RegisterName.Length;
        var periods = new QuotaUsage(
            0,
            (create.StartIdsByPeriodName?.Count ?? 0) * MemoryFootprint.ForRegisterPeriod(nameLength).MemoryBytes
        );
        var usage = MemoryFootprint
            .ForRegister(nameLength)
            .Plus(MemoryFootprint.ForNumberFormat(nameLength, create.FormatPattern.Length));
        if (
            (_sequences.CheckQuota(nameLength, context) ?? CheckQuota(usage.Plus(periods), context)) is
            { } quotaRejection
        )
        {
            return quotaRejection;
        }

        var retentionMs = create.IdempotencyKeyRetentionMs ?? IdempotencyKeyRules.DefaultRetentionMs;
        var added = _sequences.Create(
            create.RegisterName,
            create.StartId,
            step: 1,
            retentionMs,
            context,
            out var removedNextId
        );
        var newRegister = AddRegister(added, new RegisterRow(create.RegisterName, rule, create.IsChronological));
        newRegister.SetFormatFromPeriod(
            new NumberFormatRow(
                create.RegisterName,
                EffectiveFromDate: default,
                create.FormatPattern,
                context.OwnerUserId
            )
        );
        foreach (var (name, start) in create.StartIdsByPeriodName ?? NoPeriodStartIds)
        {
            _ = rule.TryParsePeriodName(name, out var periodStart);
            newRegister.CreatePeriod(periodStart, context, start);
        }

        return SequenceTable.CreateResultWithSequenceSettings(CommandStatus.Ok, added.RowWithEffectiveLastId) with
        {
            FirstIdOrOffset = removedNextId,
        };
    }

    private CommandResult SetFormat(Register register, string format, CommandContext context)
    {
        if (register.GetFormat(DateOnly.MaxValue).Pattern == format)
        {
            return CommandResult.FromStatus(CommandStatus.Ok);
        }

        if (NumberFormat.Validate(format, register.Row.PeriodRule) is not null)
        {
            return CommandResult.FromStatus(CommandStatus.InvalidFormat);
        }

        if (register.Row.PeriodRule.Kind == PeriodKind.None && register.NextUnusedPeriodStart != default)
        {
            return CommandResult.FromStatus(CommandStatus.FormatImmutable);
        }

        if (register.CanFormatCollideWithIssuedNumbers(format))
        {
            return CommandResult.FromStatus(CommandStatus.FormatConflict);
        }

        if (
            CheckQuota(MemoryFootprint.ForNumberFormat(register.Row.RegisterName.Length, format.Length), context) is
            { } quotaRejection
        )
        {
            return quotaRejection;
        }

        register.SetFormatFromPeriod(
            new NumberFormatRow(register.Row.RegisterName, register.NextUnusedPeriodStart, format, context.OwnerUserId)
        );
        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    private CommandResult VoidNumber(
        Sequence sequence,
        Register register,
        VoidNumberCommand voidCommand,
        CommandContext context,
        long wallClockMs
    )
    {
        var status = register.FindIssuedNumber(voidCommand.FormattedNumberOrId, out var period, out var id);
        if (status != CommandStatus.Ok)
        {
            return CommandResult.FromStatus(status);
        }

        period!.TryFindRetainedNumber(id, out var number);
        var template = register.GetNumberTemplate(number.DocumentDate);
        if (period.FindVoidedNumberIndex(id) is >= 0 and var index)
        {
            return CreateSuccessResult(id, 1, period.VoidedNumbers[index].VoidedAtMs, template) with
            {
                Status = CommandStatus.NumberVoided,
            };
        }

        if (
            CheckQuota(
                MemoryFootprint.ForVoidedNumber(voidCommand.RegisterName.Length, voidCommand.Reason.Length),
                context
            ) is
            { } quotaRejection
        )
        {
            return quotaRejection;
        }

        if (
            TryFindIdempotencyRecord(sequence, number.IdempotencyKey, context.ClusterTimeMs, out var record)
            && IsNumberIssuedUnderIdempotencyKey(record, register, period, id)
        )
        {
            if (_idempotencyKeys.CheckQuota(number.IdempotencyKey, context) is { } keyRejection)
            {
                return keyRejection;
            }

            // Whoever sends the key again must not make a document of it.
            var (fingerprint, first, _) = record.ReadFields();
            _sequences.StoreIdempotencyKey(sequence, number.IdempotencyKey, fingerprint.WithVoidedFlag, first, context);
        }

        register.AddVoidedNumber(
            period,
            new VoidedNumberRow(
                sequence.Row.Name,
                period.Row.PeriodStartDate,
                id,
                context.LogPosition,
                wallClockMs,
                voidCommand.Reason,
                context.OwnerUserId
            )
        );
        register.RecomputeLastDocumentDate(period);
        return CreateSuccessResult(id, 1, 0, template);
    }

    /// <summary>Whether a key still stands for a number: it may have got another one after its time was over.</summary>
    private static bool IsNumberIssuedUnderIdempotencyKey(
        IdempotencyRecord key,
        Register register,
        Period period,
        long id
    )
    {
        var (request, first, _) = key.ReadFields();
        return !request.IsVoided
            && id >= first
            && id < first + request.IdCount
            && register.Row.PeriodRule.GetPeriodStartDate(request.DocumentDate) == period.Row.PeriodStartDate;
    }

    private CommandResult CloseOrReopenPeriod(
        Register register,
        ClosePeriodCommand close,
        CommandContext context,
        long wallClockMs
    )
    {
        if (!register.Row.PeriodRule.TryParsePeriodName(close.PeriodName, out var periodStart))
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
        }

        var period = register.FindPeriod(periodStart);
        if (period?.Row.ClosedAtMs > 0 != close.IsClosed)
        {
            if (
                period is null
                && CheckQuota(MemoryFootprint.ForRegisterPeriod(close.RegisterName.Length), context)
                    is { } quotaRejection
            )
            {
                return quotaRejection;
            }

            register.SetPeriodClosedAt(
                period ?? register.CreatePeriod(periodStart, context),
                close.IsClosed ? Math.Max(wallClockMs, 1) : 0
            );
        }

        return CommandResult.FromStatus(CommandStatus.Ok);
    }

    /// <summary>Removes the numbers that were archived, and gives how many; none when one was voided after the archive
    /// was written.</summary>
    /// <remarks>All at once, so that nobody has half of an archive: a full register takes some 50 ms.</remarks>
    private static CommandResult RemoveArchivedNumbers(Register register, ArchiveNumbersCommand archive)
    {
        var periodStart = default(DateOnly);
        if (
            archive.PeriodName.Length > 0
            && !register.Row.PeriodRule.TryParsePeriodName(archive.PeriodName, out periodStart)
        )
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
        }

        var periods =
            archive.PeriodName.Length == 0 ? register.Periods
            : register.FindPeriod(periodStart) is { } onlyPeriod ? [onlyPeriod]
            : [];
        if (
            periods.Any(period =>
                period.VoidedNumbers.Exists(voidRow =>
                    voidRow.VoidedAtLogPosition > archive.ArchivedUpToLogPosition
                    && period.TryFindRetainedNumber(voidRow.NumberId, out var number)
                    && number.IssuedAtLogPosition <= archive.ArchivedUpToLogPosition
                )
            )
        )
        {
            return CommandResult.FromStatus(CommandStatus.RegisterChanged);
        }

        var archivedCount = periods.Sum(period =>
            register.RemoveArchivedNumbers(period, archive.ArchivedUpToLogPosition)
        );
        return CommandResult.FromStatus(CommandStatus.Ok) with { LastIdOrOffset = archivedCount };
    }

    /// <summary>
    /// Lets a sequence of a restored cluster go on, above the numbers that are in use. A refusal changes nothing.
    /// </summary>
    internal CommandStatus ReleaseRestoreFence(ReleaseFenceCommand release, CommandContext context) =>
        _sequences.Find(release.SequenceName) is not { } sequence ? CommandStatus.NotFound
        : _sequences.IsRestoreFenceTableFullFor(release.SequenceName) ? CommandStatus.SequenceQuotaExceeded
        : sequence.NumberRegister is { } register
            ? AdvancePeriodsAndReleaseFences(register, release.LastUsedNumbers, context)
        : CommandStatus.RegisterNotFound;

    /// <summary>Has periods go on above these numbers. Those that a restored cluster has forgotten get a line without
    /// date and key.</summary>
    /// <remarks>Only the periods of these numbers are released. A closed period stays closed.</remarks>
    internal CommandStatus AdvancePeriodsAndReleaseFences(
        Register register,
        IReadOnlyList<string> numbers,
        CommandContext context
    )
    {
        var lastUsedByPeriod = new Dictionary<DateOnly, (DateOnly Date, long Id)>();
        foreach (var number in numbers)
        {
            if (!register.TryParseNumber(number, out var date, out var id) || id == long.MaxValue)
            {
                return CommandStatus.NumberNotFound;
            }

            var periodStart = register.Row.PeriodRule.GetPeriodStartDate(date);
            lastUsedByPeriod[periodStart] =
                lastUsedByPeriod.GetValueOrDefault(periodStart) is var previous && previous.Id > id
                    ? previous
                    : (date, id);
        }

        // Where all is archived, so are they: else a sequence that has given very many since could never go on.
        var missing = lastUsedByPeriod.ToDictionary(
            entry => entry.Key,
            entry =>
                register.FindPeriod(entry.Key) is { } period
                && period.IssuedNumbers.Count == 0
                && period.Row.FirstRetainedId > period.Row.StartId
                    ? 0
                    : Math.Max(0m, entry.Value.Id - (decimal)register.GetLastIssuedId(register.FindPeriod(entry.Key)))
        );
        var missingCount = (long)Math.Min(missing.Values.Sum(), int.MaxValue);
        var newPeriods = lastUsedByPeriod.Keys.Count(periodStart => register.FindPeriod(periodStart) is null);
        var periods = new QuotaUsage(
            0,
            newPeriods * MemoryFootprint.ForRegisterPeriod(register.Row.RegisterName.Length).MemoryBytes
        );
        if (CheckQuota(MemoryFootprint.ForIssuedNumbers(missingCount, keyLength: 0).Plus(periods), context) is not null)
        {
            return CommandStatus.RegisterQuotaExceeded;
        }

        foreach (var (periodStart, (date, id)) in lastUsedByPeriod)
        {
            var period = register.FindPeriod(periodStart) ?? register.CreatePeriod(periodStart, context);
            register.IssueNumbers(period, (int)missing[periodStart], date, context, timeMs: 0, key: default);
            register.SkipPastId(period, id);
            _sequences.RestoreFences.ReleasePeriod(register.Row.RegisterName, periodStart);
        }

        return CommandStatus.Ok;
    }

    /// <summary>
    /// What a session's request got; refused when a number of it was voided since, as whoever still asks would use it.
    /// </summary>
    internal CommandResult RejectIfVoided(string name, in CommandResult result)
    {
        var (first, last) = (result.FirstIdOrOffset, result.LastIdOrOffset);
        return
            result is { Status: CommandStatus.Ok, NumberTemplate: { } template }
            && _sequences.Find(name)?.NumberRegister is { } register
            && register
                .FindPeriod(register.Row.PeriodRule.GetPeriodStartDate(template.DocumentDate))
                ?.VoidedNumbers.Exists(voidRow => voidRow.NumberId >= first && voidRow.NumberId <= last) == true
            ? result with
            {
                Status = CommandStatus.NumberVoided,
            }
            : result;
    }

    /// <summary>
    /// What a request got before; a number that is void by now is told to nobody, as he would use it.
    /// </summary>
    private static CommandResult CreateReplayedResult(Register register, IdempotencyRecord keyRecord, int count)
    {
        var (request, first, expiresAtMs) = keyRecord.ReadFields();
        return request.IdCount != count
            ? CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused) with
            {
                IdempotencyKeyExpiresAtMs = expiresAtMs,
            }
            : CreateSuccessResult(first, count, expiresAtMs, register.GetNumberTemplate(request.DocumentDate)) with
            {
                IsReplayedByIdempotencyKey = true,
                Status = request.IsVoided ? CommandStatus.NumberVoided : CommandStatus.Ok,
            };
    }

    private static CommandResult CreateSuccessResult(
        long first,
        int count,
        long expiresAtMs,
        NumberTemplate template
    ) =>
        new()
        {
            Status = CommandStatus.Ok,
            FirstIdOrOffset = first,
            LastIdOrOffset = first + count - 1,
            SequenceStep = 1,
            IdempotencyKeyExpiresAtMs = expiresAtMs,
            NumberTemplate = template,
        };

    private static bool TryFindIdempotencyRecord(
        Sequence sequence,
        ReadOnlySpan<byte> key,
        long timeMs,
        out IdempotencyRecord record
    )
    {
        record = default;
        return !key.IsEmpty && sequence.IdempotencyKeys is { } keys && keys.TryFind(key, timeMs, out record);
    }
}
