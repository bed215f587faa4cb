using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The module for registers, which record the formatted numbers that a sequence has issued or voided.
/// </summary>
internal sealed partial class RegisterTable : StateModule, IRegistersView
{
    private static readonly Dictionary<string, long> NoPeriodStartIds = [];

    private readonly IncrementalStateHash _contentHash;
    private readonly StateLimits _limits;
    private readonly QuotaTable _quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys;
    private readonly SequenceTable _sequences;
    private Register? _lastLoadedRegister;
    private Period? _lastLoadedPeriod;
    private (ulong LogPosition, ArchiveDraft Draft)? _preparedArchive;

    public RegisterTable(ModuleServices services, SequenceTable sequences)
    {
        (_contentHash, _limits, _quotas, _idempotencyKeys) = services;
        _sequences = sequences;
        sequences.Registers = this;
    }

    public override string SectionName => "registers";

    public int RetainedNumberCount => (int)_quotas.GetUsage(QuotaResource.Registers).RecordCount;

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(IssueNumbersCommand.Definition, IssueNumbers);
        registry.AddCommand(CreateRegisterCommand.Definition, CreateRegister);
        registry.AddCommand(ChangeFormatCommand.Definition, OnExistingRegister<ChangeFormatCommand>(ChangeFormat));
        registry.AddCommand(VoidNumberCommand.Definition, OnExistingRegister<VoidNumberCommand>(VoidNumber));
        registry.AddCommand(ClosePeriodCommand.Definition, OnExistingRegister<ClosePeriodCommand>(CloseOrReopenPeriod));
        registry.AddCommand(
            ArchiveNumbersCommand.Definition,
            OnExistingRegister<ArchiveNumbersCommand>(RemoveArchivedNumbers)
        );
        registry.AddPreparer(ArchiveNumbersCommand.Definition, PrepareArchive);
        registry.AddResults(
            DistantNumber.Definition,
            ClosedPeriod.Definition,
            VoidedNumber.Definition,
            ArchivedNumbers.Definition,
            OverlongNumber.Definition,
            ConflictingSeries.Definition,
            ChangedFormat.Definition
        );
        registry.AddView<IRegistersView>(this);
    }

    /// <summary>Frees the draft of an earlier command, which may have been rejected before its handler ran.</summary>
    public override void RemoveExpired(CommandContext context)
    {
        if (_preparedArchive?.LogPosition < context.LogPosition)
        {
            _preparedArchive = null;
        }
    }

    /// <summary>Returns a handler that rejects the command if its register does not exist.</summary>
    private Func<TCommand, CommandContext, CommandResult> OnExistingRegister<TCommand>(
        Func<Register, TCommand, CommandContext, CommandResult> execute
    )
        where TCommand : RegisterCommand =>
        (command, context) =>
        {
            var sequence = _sequences.Find(command.RegisterName);
            sequence?.NumberRegister?.CountSearch();
            return sequence switch
            {
                null => CommandResult.FromStatus(CommandStatus.SequenceNotFound),
                { NumberRegister: { } register } => execute(register, command, context),
                _ => CommandResult.FromStatus(CommandStatus.RegisterNotFound),
            };
        };

    /// <summary>
    /// Issues the next numbers in the period of the document date, or returns the stored result if the idempotency key
    /// was used before. A rejected command changes nothing.
    /// </summary>
    private CommandResult IssueNumbers(in EncodedCommand command, CommandContext context)
    {
        var reader = new ByteReader(command.Fields);
        var request = IssueNumbersFields.Read(ref reader);
        var sequence = _sequences.Find(command.TargetName);
        var key = KeyDigest.Of(request.IdempotencyKey);
        if (
            sequence?.NumberRegister is { } existingRegister
            && TryFindIdempotencyRecord(sequence, key, context.ClusterTimeMs, out var keyRecord)
        )
        {
            return IsSameRequest(existingRegister, keyRecord, request.Count, request.Series)
                ? CreateReplayedResult(existingRegister, keyRecord)
                : new ReusedIdempotencyKey(keyRecord.ReadSequenceFields().ExpiresAtMs).ToResult();
        }

        if (sequence?.NumberRegister is not { } register)
        {
            return _sequences.CanIssueIds(command.TargetName, sequence, createIfMissing: false, out var rejection)
                ? CommandResult.FromStatus(CommandStatus.RegisterNotFound)
                : rejection;
        }

        if (
            CheckNextNumbers(sequence, register, request.DocumentDate, request.Series, request.Count) is
            { } numberRejection
        )
        {
            return numberRejection;
        }

        var periodKey = register.GetPeriodKey(request.DocumentDate, request.Series);
        var period = register.FindPeriod(periodKey);
        var usage = RegisterFootprint.ForIssuedNumbers(request.Count, request.IdempotencyKey.Length);
        if (period is null)
        {
            usage = usage.Plus(RegisterFootprint.ForRegisterPeriod(command.TargetName.Length, request.Series.Length));
        }

        var quotaResult = CheckQuota(usage, context) ?? _idempotencyKeys.CheckQuota(request.IdempotencyKey, context);
        if (quotaResult is { } quotaRejection)
        {
            return quotaRejection;
        }

        period ??= register.CreatePeriod(periodKey, context);
        var date = ChooseDocumentDate(register, period, request.DocumentDate);
        var first = period.Row.LastIssuedId + 1;
        register.IssueNumbers(period, request.Count, date, context, request.IdempotencyKey);
        var expiresAtMs = key is null
            ? 0
            : _sequences.StoreIdempotencyKey(
                sequence,
                key.Value,
                new RequestFingerprint(request.Count, date, period.Row.SeriesIndex),
                first,
                context
            );
        context.Emit(new IdsIssued(sequence.Row.Name, request.Count));
        return CreateSuccessResult(
            first,
            request.Count,
            expiresAtMs,
            period.GetNumberTemplate(date, register.GetFormat(periodKey.StartDate))
        );
    }

    /// <summary>
    /// Returns a rejection if a register cannot issue the requested numbers. This method does not check quotas.
    /// </summary>
    private CommandResult? CheckNextNumbers(
        Sequence sequence,
        Register register,
        DateOnly date,
        string series,
        int count
    )
    {
        if ((CheckSeriesPresence(register, series.Length > 0) ?? register.Series.Check(series)) is { } rejection)
        {
            return rejection;
        }

        var key = register.GetPeriodKey(date, series);
        if (register.GetClosedAtMs(key.StartDate) is > 0 and var closedAtMs)
        {
            // This comes before the suspension, because the request would still fail after a resume.
            return CommandResult.FromStatus(CommandStatus.PeriodClosed, new ClosedPeriod(closedAtMs));
        }

        if (sequence.Row.IsSuspended)
        {
            return _sequences.RejectAsSuspended(exists: true);
        }

        // Never issue long.MaxValue, so that computing the last issued ID plus 1 cannot overflow.
        var lastId = register.GetLastIssuedId(key);
        if (lastId >= long.MaxValue - count)
        {
            return CommandResult.FromStatus(CommandStatus.SequenceExhausted);
        }

        // The last number of a request is the longest. Without a limit, avoid the cost of formatting it.
        return register.Row.MaxLength == 0
            ? null
            : CheckLength(register, register.GetNumberTemplate(date, series).Format(lastId + count));
    }

    private static DateOnly ChooseDocumentDate(Register register, Period? period, DateOnly requested) =>
        register.Row.EnforcesDateOrder && period?.Row.LastDocumentDate > requested
            ? period.Row.LastDocumentDate
            : requested;

    private CommandResult? CheckQuota(QuotaUsage additional, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Registers, context.User, additional);

    private CommandResult? CheckSpaceForVoid(Period period, VoidNumberCommand command, CommandContext context)
    {
        var nameLength = command.RegisterName.Length + period.Row.Series.Length;
        return period.VoidedNumbers.Count >= RegisterRules.MaxVoidedNumbersPerPeriod
            ? CommandResult.Transient(CommandStatus.TooManyVoidedNumbers)
            : CheckQuota(RegisterFootprint.ForVoidedNumber(nameLength, command.Reason.Length), context);
    }

    private static SettingMismatch? FindMismatch(Sequence sequence, CreateRegisterCommand create)
    {
        // An earlier format also matches, so that an application still starts after the format was changed.
        var register = sequence.NumberRegister;
        if (register is null || !register.FormatRows.Any(format => format.FormatPattern == create.FormatPattern))
        {
            var latest = register?.FormatRows[^1].FormatPattern ?? "";
            return new SettingMismatch(ResourceSetting.Format, latest, create.FormatPattern);
        }

        var row = sequence.Row;
        var rule = register.Row.PeriodRule;
        var retentionMs = create.IdempotencyKeyRetentionMs ?? row.IdempotencyKeyRetentionMs;
        return SettingMismatch.Find(ResourceSetting.Period, rule.KindText, create.PeriodRule.KindText)
            ?? SettingMismatch.Find(ResourceSetting.YearStart, rule.YearStartText, create.PeriodRule.YearStartText)
            ?? SettingMismatch.Find(
                ResourceSetting.Chronological,
                register.Row.EnforcesDateOrder,
                create.IsChronological
            )
            ?? SettingMismatch.Find(ResourceSetting.MaxLength, register.Row.MaxLength, create.MaxLength)
            ?? SettingMismatch.Find(ResourceSetting.Start, row.StartId, create.StartId)
            ?? SettingMismatch.Find(ResourceSetting.KeyRetentionMs, row.IdempotencyKeyRetentionMs, retentionMs)
            ?? FindPeriodStartMismatch(register, create);
    }

    private static SettingMismatch? FindPeriodStartMismatch(Register register, CreateRegisterCommand create)
    {
        var startIds = create.StartIdsByPeriodName ?? NoPeriodStartIds;
        foreach (var (name, requested) in startIds.OrderBy(start => start.Key, StringComparer.Ordinal))
        {
            var existing = create.PeriodRule.TryParsePeriodName(name, out var periodStart)
                ? register.FindSharedPeriod(periodStart)?.Row.DeclaredStartId
                : null;
            if (existing != requested)
            {
                var existingText = existing is null ? "" : $"{name}={existing}";
                return new SettingMismatch(ResourceSetting.PeriodStartId, existingText, $"{name}={requested}");
            }
        }

        return null;
    }

    private CommandResult CreateRegister(CreateRegisterCommand create, CommandContext context)
    {
        var rule = create.PeriodRule;
        if (_sequences.Find(create.RegisterName) is { } sequence)
        {
            sequence.NumberRegister?.CountSearch();
            return FindMismatch(sequence, create)?.ToResult()
                ?? CommandResult.Ok(sequence.GetSettings(alreadyExisted: true));
        }

        var nameLength = create.RegisterName.Length;
        var periods = new QuotaUsage(
            0,
            (create.StartIdsByPeriodName?.Count ?? 0) * RegisterFootprint.ForRegisterPeriod(nameLength).MemoryBytes
        );
        var usage = RegisterFootprint
            .ForRegister(nameLength)
            .Plus(RegisterFootprint.ForNumberFormat(nameLength, create.FormatPattern.Length));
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
        var newRegister = AddRegister(
            added,
            new RegisterRow(create.RegisterName, rule, create.IsChronological, create.MaxLength)
        );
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
            newRegister.CreatePeriod(new PeriodKey(periodStart, Series: ""), context, start);
        }

        return CommandResult.Ok(added.GetSettings(alreadyExisted: false) with { NextIdBeforeRemoval = removedNextId });
    }

    private static CommandStatus FindNumberToVoid(
        Register register,
        VoidNumberCommand command,
        out Period? period,
        out long id
    )
    {
        if (command.Id is null)
        {
            return register.FindIssuedNumber(command.FormattedNumber, out period, out id);
        }

        id = command.Id.Value;
        return register.FindIssuedId(id, out period);
    }

    private CommandResult VoidNumber(Register register, VoidNumberCommand voidCommand, CommandContext context)
    {
        var status = FindNumberToVoid(register, voidCommand, out var period, out var id);
        if (status != CommandStatus.Ok)
        {
            return CommandResult.FromStatus(status);
        }

        period!.TryFindRetainedNumber(id, out var number);
        var template = register.GetNumberTemplate(number.DocumentDate, period.Row.Series);
        if (period.FindVoidedNumberIndex(id) is >= 0 and var index)
        {
            return CommandResult.FromStatus(
                CommandStatus.NumberAlreadyVoided,
                new VoidedNumber(id, period.VoidedNumbers[index].VoidedAtMs, template)
            );
        }

        if (CheckSpaceForVoid(period, voidCommand, context) is { } quotaRejection)
        {
            return quotaRejection;
        }

        var sequence = _sequences.Find(voidCommand.RegisterName)!;
        if (
            TryFindIdempotencyRecord(
                sequence,
                KeyDigest.Of(number.IdempotencyKey),
                context.ClusterTimeMs,
                out var record
            ) && IsNumberIssuedUnderIdempotencyKey(record, register, period, id)
        )
        {
            if (_idempotencyKeys.CheckQuota(number.IdempotencyKey, context) is { } keyRejection)
            {
                return keyRejection;
            }

            // Mark the key as voided, so that a retry is rejected and the client does not use the number.
            var (fingerprint, first, _) = record.ReadSequenceFields();
            _sequences.StoreIdempotencyKey(sequence, record.Key, fingerprint.WithVoidedFlag, first, context);
        }

        register.AddVoidedNumber(
            period,
            new VoidedNumberRow(
                sequence.Row.Name,
                period.Row.PeriodStartDate,
                id,
                context.LogPosition,
                context.WallClockMs,
                voidCommand.Reason,
                context.OwnerUserId,
                period.Row.Series
            )
        );
        register.RecomputeLastDocumentDate(period);
        return CommandResult.Ok(new VoidedNumber(id, context.WallClockMs, template));
    }

    /// <summary>
    /// Returns whether voiding a number must also mark this idempotency key as voided. Returns false if the key is
    /// already marked, or now belongs to other numbers. A client can reuse a key for other numbers after the key
    /// expires.
    /// </summary>
    private static bool IsNumberIssuedUnderIdempotencyKey(
        IdempotencyRecord key,
        Register register,
        Period period,
        long id
    )
    {
        var (request, first, _) = key.ReadSequenceFields();
        return !request.IsVoided
            && request.SeriesIndex == period.Row.SeriesIndex
            && id >= first
            && id < first + request.IdCount
            && register.Row.PeriodRule.GetPeriodStartDate(request.DocumentDate) == period.Row.PeriodStartDate;
    }

    private CommandResult CloseOrReopenPeriod(Register register, ClosePeriodCommand close, CommandContext context)
    {
        if (!register.Row.PeriodRule.TryParsePeriodName(close.PeriodName, out var periodStart))
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
        }

        var period = register.FindSharedPeriod(periodStart);
        if (period?.Row.ClosedAtMs > 0 != close.IsClosed)
        {
            if (
                period is null
                && CheckQuota(RegisterFootprint.ForRegisterPeriod(close.RegisterName.Length), context)
                    is { } quotaRejection
            )
            {
                return quotaRejection;
            }

            register.SetPeriodClosedAt(
                period ?? register.CreatePeriod(new PeriodKey(periodStart, Series: ""), context),
                close.IsClosed ? Math.Max(context.WallClockMs, 1) : 0
            );
        }

        return CommandResult.Ok();
    }

    /// <summary>
    /// Removes the numbers that a client has exported to an archive, and returns their count. Rejects the command if
    /// one of the numbers was voided after the export, because the archive is then outdated.
    /// </summary>
    /// <remarks>A single command removes all archived numbers, so that the removal is atomic.</remarks>
    private CommandResult RemoveArchivedNumbers(
        Register register,
        ArchiveNumbersCommand archive,
        CommandContext context
    )
    {
        if (GetArchiveDraft(register, archive, context) is not { } draft)
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
        }

        draft.TryComplete(workLimit: long.MaxValue);
        if (draft.IsExportOutdated)
        {
            return CommandResult.FromStatus(CommandStatus.RegisterChanged);
        }

        draft.Commit(_quotas);
        return CommandResult.Ok(new ArchivedNumbers(draft.ArchivedCount));
    }

    private bool PrepareArchive(ArchiveNumbersCommand archive, CommandContext context, long workLimit) =>
        _sequences.Find(archive.RegisterName)?.NumberRegister is not { } register
        || GetArchiveDraft(register, archive, context) is not { } draft
        || draft.TryComplete(workLimit);

    /// <summary>Finds or starts the draft of a command. Returns null if the name of its period is invalid.</summary>
    private ArchiveDraft? GetArchiveDraft(Register register, ArchiveNumbersCommand archive, CommandContext context)
    {
        if (_preparedArchive is { } prepared && prepared.LogPosition == context.LogPosition)
        {
            return prepared.Draft;
        }

        DateOnly? periodStart = null;
        if (archive.PeriodName.Length > 0)
        {
            if (!register.Row.PeriodRule.TryParsePeriodName(archive.PeriodName, out var date))
            {
                return null;
            }

            periodStart = date;
        }

        register.CountSearch();
        var draft = new ArchiveDraft(register, periodStart, archive.ArchivedUpToLogPosition, _contentHash);
        _preparedArchive = (context.LogPosition, draft);
        return draft;
    }

    /// <summary>
    /// Replaces the stored result of a retried request with a rejection if one of its numbers has been voided. This
    /// keeps the client from putting a voided number on a document.
    /// </summary>
    public override CommandResult ReviseStoredResult(string targetName, in CommandResult result)
    {
        if (
            result is not { Status: CommandStatus.Ok, Payload: IssuedIds { Template: { } template } ids }
            || _sequences.Find(targetName)?.NumberRegister is not { } register
        )
        {
            return result;
        }

        var period = register.FindPeriod(register.GetPeriodKey(template.DocumentDate, template.Series));
        var hasVoidedNumber = period is not null && period.HasVoidedNumberBetween(ids.FirstId, ids.LastId);
        return hasVoidedNumber ? result with { Status = CommandStatus.NumberVoided } : result;
    }

    /// <summary>
    /// Returns whether a request repeats the one that first used its key. The date may differ, as in a retry after
    /// midnight. Another series suggests another document, such as order 1 of another branch.
    /// </summary>
    private static bool IsSameRequest(Register register, IdempotencyRecord keyRecord, int count, string series)
    {
        var stored = keyRecord.ReadSequenceFields().Request;
        return stored.IdCount == count && register.Series.GetName(stored.SeriesIndex) == series;
    }

    /// <summary>
    /// Returns the result that is stored for an idempotency key, or a rejection if one of the key's numbers has been
    /// voided.
    /// </summary>
    private static CommandResult CreateReplayedResult(Register register, IdempotencyRecord keyRecord)
    {
        var (request, first, expiresAtMs) = keyRecord.ReadSequenceFields();
        return CreateSuccessResult(first, request.IdCount, expiresAtMs, register.GetNumberTemplate(request)) with
        {
            Replay = ReplaySource.IdempotencyKey,
            Status = request.IsVoided ? CommandStatus.NumberVoided : CommandStatus.Ok,
        };
    }

    private static CommandResult CreateSuccessResult(
        long first,
        int count,
        long expiresAtMs,
        NumberTemplate template
    ) => CommandResult.Ok(new IssuedIds(first, first + count - 1, Step: 1, expiresAtMs, template));

    private static bool TryFindIdempotencyRecord(
        Sequence sequence,
        KeyDigest? key,
        long timeMs,
        out IdempotencyRecord record
    )
    {
        record = default;
        return sequence.IdempotencyKeys is { } keys && keys.TryFind(key, timeMs, out record);
    }
}
