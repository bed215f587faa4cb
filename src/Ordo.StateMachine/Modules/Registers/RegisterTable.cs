using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The module for registers, which record the formatted numbers that a sequence has issued or voided.
/// </summary>
internal sealed partial class RegisterTable(ModuleServices services, SequenceTable sequences)
    : StateModule,
        IRegistersView
{
    private static readonly Dictionary<string, long> NoPeriodStartIds = [];

    private readonly StateLimits _limits = services.Limits;
    private readonly QuotaTable _quotas = services.Quotas;
    private readonly IdempotencyKeyStore _idempotencyKeys = services.IdempotencyKeys;
    private readonly SequenceTable _sequences = sequences;
    private readonly SortedSet<string> _registersToPurge = new(StringComparer.Ordinal);
    private readonly ByteWriter _scratch = new();

    public override string SectionName => "registers";

    public int RetainedNumberCount => (int)_quotas.GetUsage(QuotaResource.Registers).RecordCount;

    public bool HasEntriesToPurge => _registersToPurge.Count > 0;

    private IEnumerable<Register> AllRegisters =>
        _sequences.All.Select(static sequence => sequence.NumberRegister).OfType<Register>();

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(IssueNumbersCommand.Definition, IssueNumbers);
        registry.AddCommand(CreateRegisterCommand.Definition, CreateRegister);
        registry.AddCommand(ChangeFormatCommand.Definition, OnExistingRegister<ChangeFormatCommand>(ChangeFormat));
        registry.AddCommand(VoidNumberCommand.Definition, OnExistingRegister<VoidNumberCommand>(VoidNumber));
        registry.AddCommand(ClosePeriodCommand.Definition, OnExistingRegister<ClosePeriodCommand>(CloseOrReopenPeriod));
        registry.AddCommand(
            ArchiveNumbersCommand.Definition,
            OnExistingRegister<ArchiveNumbersCommand>(ArchiveNumbers)
        );
        registry.AddCommand(PurgeArchivedEntriesCommand.Definition, (_, context) => PurgeNextRegister(context));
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

    /// <inheritdoc cref="INumbering.TryDelete"/>
    internal bool TryDelete(Register register)
    {
        if (register.HasRetainedNumbers)
        {
            return false;
        }

        register.Delete();
        _registersToPurge.Remove(register.Row.RegisterName);
        return true;
    }

    /// <summary>Returns a handler that rejects the command if its register does not exist.</summary>
    private Func<TCommand, CommandContext, CommandResult> OnExistingRegister<TCommand>(
        Func<Register, TCommand, CommandContext, CommandResult> execute
    )
        where TCommand : RegisterCommand =>
        (command, context) =>
        {
            var sequence = _sequences.Find(command.RegisterName);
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
        if (sequence?.NumberRegister is not { } register)
        {
            return _sequences.CanIssueIds(command.TargetName, sequence, createIfMissing: false, out var rejection)
                ? CommandResult.FromStatus(CommandStatus.RegisterNotFound)
                : rejection;
        }

        if (ReplayOrRejectKeyReuse(sequence, request, context.ClusterTimeMs) is { } stored)
        {
            return stored;
        }

        if (
            CheckNextNumbers(sequence, register, request.DocumentDate, request.Series, request.Count) is
            { } numberRejection
        )
        {
            return numberRejection;
        }

        var periodKey = register.GetPeriodKey(request.DocumentDate, request.Series);
        var hasKey = !request.IdempotencyKey.IsEmpty;
        var entryUsage = RegisterFootprint.ForEntry(
            IssuedNumberRow.MaxFixedLength + request.IdempotencyKey.Length,
            hasKey
        );
        if (
            CheckQuota(entryUsage.Times(request.Count).Plus(GetActivationUsage(register, periodKey)), context) is
            { } full
        )
        {
            return full;
        }

        var period = register.GetOrDraftPeriod(periodKey, context.OwnerUserId);
        var date = ChooseDocumentDate(register, period, request.DocumentDate);
        var retentionMs = IdempotencyKeyRules.GetRetentionMs(
            request.IdempotencyKey,
            sequence.Row.IdempotencyKeyRetentionMs
        );
        var entry = new IssuedNumberRow
        {
            IssuedAtLogPosition = context.LogPosition,
            DocumentDate = date,
            OwnerUserId = context.OwnerUserId,
            IssuedAtMs = context.WallClockMs,
            IdempotencyKey = request.IdempotencyKey,
            RequestedCount = hasKey ? request.Count : 0,
            KeyExpiresAtMs = hasKey ? context.ClusterTimeMs + retentionMs : 0,
        };
        register.IssueNumbers(periodKey, request.Count, entry, _scratch);
        context.Emit(new IdsIssued(sequence.Row.Name, request.Count));
        var template = register.GetNumberTemplate(date, request.Series);
        return CreateSuccessResult(period.LastIssuedId + 1, request.Count, entry.KeyExpiresAtMs, template);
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

    private static DateOnly ChooseDocumentDate(Register register, in PeriodRow period, DateOnly requested) =>
        register.Row.EnforcesDateOrder && period.LastDocumentDate > requested ? period.LastDocumentDate : requested;

    /// <summary>Returns an upper bound for the memory that a period needs before it can store an entry.</summary>
    private static QuotaUsage GetActivationUsage(Register register, PeriodKey key) =>
        register.Periods.FindActive(key) is null
            ? RegisterFootprint.PerActivePeriod.Plus(RegisterFootprint.ForSeries(key.Series.Length))
            : default;

    private CommandResult? CheckQuota(QuotaUsage additional, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Registers, context.User, additional);

    private Register AddRegister(Sequence sequence, RegisterRow row)
    {
        var register = new Register(services.Tracker, row, sequence.Row);
        sequence.Numbering = new RegisterNumbering(this, sequence, register);
        return register;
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
                ? register.FindSharedPeriod(periodStart)?.DeclaredStartId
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
            return FindMismatch(sequence, create)?.ToResult()
                ?? CommandResult.Ok(sequence.GetSettings(alreadyExisted: true));
        }

        var usage = RegisterFootprint
            .PerRegister.Plus(RegisterFootprint.ForNumberFormat(create.FormatPattern.Length))
            .Plus(RegisterFootprint.PerNewCompactPeriod.Times(create.StartIdsByPeriodName?.Count ?? 0));
        var lowestStartId = (create.StartIdsByPeriodName ?? NoPeriodStartIds).Values.Append(create.StartId).Min();
        var rejection = _sequences.CheckTombstone(create.RegisterName, lowestStartId)
            ?? _sequences.CheckQuota(create.RegisterName.Length, context)
            ?? CheckQuota(usage, context);
        if (rejection is not null)
        {
            return rejection.Value;
        }

        var retentionMs = create.IdempotencyKeyRetentionMs ?? IdempotencyKeyRules.DefaultRetentionMs;
        var added = _sequences.Create(create.RegisterName, create.StartId, step: 1, retentionMs, context);
        var newRegister = AddRegister(
            added,
            new RegisterRow(create.RegisterName, rule, create.IsChronological, create.MaxLength)
        );
        newRegister.SetFormatFromPeriod(
            new NumberFormatRow(EffectiveFromDate: default, create.FormatPattern, context.OwnerUserId)
        );
        foreach (var (name, start) in create.StartIdsByPeriodName ?? NoPeriodStartIds)
        {
            if (!rule.TryParsePeriodName(name, out var periodStart))
            {
                throw new UnreachableException($"The invalid period '{name}' has passed validation.");
            }

            newRegister.SetPeriod(new PeriodRow(new PeriodKey(periodStart, Series: ""), start, context.OwnerUserId));
        }

        return CommandResult.Ok(added.GetSettings(alreadyExisted: false));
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

        var template = register.GetNumberTemplate(period!.GetEntry(id).DocumentDate, period.Row.Series);
        if (period.FindVoid(id) is { } existing)
        {
            return CommandResult.FromStatus(
                CommandStatus.NumberAlreadyVoided,
                new VoidedNumber(id, existing.VoidedAtMs, template)
            );
        }

        // A number without a document must be explained to auditors, so a user who has no space left may still void.
        var usage = RegisterFootprint.ForVoidedNumber(voidCommand.Reason.Length);
        var needsReserve = CheckQuota(usage, context) is not null;
        if (needsReserve && _quotas.CheckQuota(QuotaResource.VoidReserve, context.User, usage) is { } rejection)
        {
            return rejection;
        }

        register.VoidNumber(
            period.Row.Key,
            new VoidedNumberRow(
                id,
                context.LogPosition,
                context.WallClockMs,
                voidCommand.Reason,
                context.OwnerUserId,
                needsReserve
            )
        );
        return CommandResult.Ok(new VoidedNumber(id, context.WallClockMs, template));
    }

    private CommandResult CloseOrReopenPeriod(Register register, ClosePeriodCommand close, CommandContext context)
    {
        if (!register.Row.PeriodRule.TryParsePeriodName(close.PeriodName, out var periodStart))
        {
            return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
        }

        var isClosed = register.GetClosedAtMs(periodStart) > 0;
        if (isClosed == close.IsClosed)
        {
            return CommandResult.Ok();
        }

        // Closing a period that has entries comes before archiving it, so it must work in a full cluster.
        var isUnused = register.FindSharedPeriod(periodStart) is null && !register.Periods.GetActive(periodStart).Any();
        if (isUnused && CheckQuota(RegisterFootprint.PerNewCompactPeriod, context) is { } rejection)
        {
            return rejection;
        }

        var period = register.GetOrDraftPeriod(new PeriodKey(periodStart, Series: ""), context.OwnerUserId);
        register.SetPeriod(period with { ClosedAtMs = close.IsClosed ? Math.Max(context.WallClockMs, 1) : 0 });
        return CommandResult.Ok();
    }

    /// <summary>
    /// Marks the numbers that a client has exported as archived, and purges the first batch of them. Rejects the
    /// command if one of the numbers was voided after the export, because the archive is then outdated.
    /// </summary>
    private CommandResult ArchiveNumbers(Register register, ArchiveNumbersCommand archive, CommandContext context)
    {
        DateOnly? periodStart = null;
        if (archive.PeriodName.Length > 0)
        {
            if (!register.Row.PeriodRule.TryParsePeriodName(archive.PeriodName, out var date))
            {
                return CommandResult.FromStatus(CommandStatus.PeriodNotFound);
            }

            periodStart = date;
        }

        // The position outlives this command until the purge is complete, so it must not cover future numbers.
        var exportPosition = Math.Min(archive.ArchivedUpToLogPosition, context.LogPosition);
        if (register.Archive(periodStart, exportPosition) is not { } count)
        {
            return CommandResult.FromStatus(CommandStatus.RegisterChanged);
        }

        Purge(_sequences.Find(archive.RegisterName)!, context);
        return CommandResult.Ok(new ArchivedNumbers(count));
    }

    private CommandResult PurgeNextRegister(CommandContext context)
    {
        if (_registersToPurge.Min is { } name)
        {
            Purge(_sequences.Find(name)!, context);
        }

        return CommandResult.Ok();
    }

    private static CommandResult CreateSuccessResult(
        long first,
        int count,
        long expiresAtMs,
        NumberTemplate template
    ) => CommandResult.Ok(new IssuedIds(first, first + count - 1, Step: 1, expiresAtMs, template));
}
