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
        IRegistersView,
        INumberIssuer<IssueNumbersFields>
{
    private static readonly Dictionary<string, long> NoPeriodStartIds = [];

    private readonly QuotaTable _quotas = services.Quotas;
    private readonly SequenceTable _sequences = sequences;
    private readonly ByteWriter _scratch = new();
    private readonly (RegisterEntry, KeyDigest?)[] _newEntries = new (RegisterEntry, KeyDigest?)[
        NextGroupCommand.MaxRequests
    ];

    public override string SectionName => "registers";

    private int MaxSeries => SeriesRules.GetMaxSeries(services.Core.ClusterFeatureLevel);

    private IEnumerable<Register> AllRegisters =>
        _sequences.All.Select(static sequence => sequence.NumberRegister).OfType<Register>();

    public override void Register(ModuleRegistry registry)
    {
        registry.AddInPlaceCommand(
            IssueNumbersCommand.Definition,
            new NumberRequests<IssueNumbersFields>(this).Execute
        );
        registry.AddCommand(CreateRegisterCommand.Definition, CreateRegister);
        registry.AddCommand(ChangeFormatCommand.Definition, OnExistingRegister<ChangeFormatCommand>(ChangeFormat));
        registry.AddCommand(VoidNumberCommand.Definition, OnExistingRegister<VoidNumberCommand>(VoidNumber));
        registry.AddCommand(ClosePeriodCommand.Definition, OnExistingRegister<ClosePeriodCommand>(CloseOrReopenPeriod));
        registry.AddCommand(ClosePeriodsCommand.Definition, OnExistingRegister<ClosePeriodsCommand>(ClosePeriods));
        registry.AddCommand(TrimRegisterCommand.Definition, OnExistingRegister<TrimRegisterCommand>(Trim));
        registry.AddResults(
            DistantNumber.Definition,
            ClosedPeriod.Definition,
            VoidedNumber.Definition,
            TrimmedRegister.Definition,
            RetainedPeriod.Definition,
            OverlongNumber.Definition,
            ConflictingSeries.Definition,
            ChangedFormat.Definition,
            PeriodNaming.Definition,
            SettingMismatch.Definition
        );
        registry.AddView<IRegistersView>(this);
    }

    public override AuditRecord? DescribeChange(Command command, CommandContext context) =>
        command is RegisterCommand change ? RegisterAudit.Describe(change, this) : null;

    /// <remarks>A void explains a number without a document, and only a closed period can be trimmed.</remarks>
    public override AuditLimit GetAuditLimit(Command command) =>
        command switch
        {
            TrimRegisterCommand => AuditLimit.Unlimited,
            VoidNumberCommand or ClosePeriodCommand { IsClosed: true } or ClosePeriodsCommand => AuditLimit.Margin,
            _ => AuditLimit.Early,
        };

    /// <summary>Returns a handler that rejects the command if its register does not exist.</summary>
    private Func<TCommand, CommandContext, CommandResult> OnExistingRegister<TCommand>(
        Func<Register, TCommand, CommandContext, CommandResult> execute
    )
        where TCommand : RegisterCommand =>
        (command, context) =>
            _sequences.Find(command.RegisterName) switch
            {
                { NumberRegister: { } register } => execute(register, command, context),
                null => _sequences.RejectAsNotFound(command.RegisterName),
                _ => CommandResult.FromStatus(CommandStatus.RegisterNotFound),
            };

    /// <remarks>The document date selects the period. Each request gets an entry of its own.</remarks>
    public CommandResult Issue(in EncodedCommand command, ReadOnlySpan<IssueNumbersFields> run, CommandContext context)
    {
        var sequence = _sequences.Find(command.TargetName);
        if (sequence?.NumberRegister is not { } register)
        {
            return _sequences.CanIssueIds(command.TargetName, sequence, createIfMissing: false, out var rejection)
                ? CommandResult.FromStatus(CommandStatus.RegisterNotFound)
                : rejection;
        }

        var (requestedDate, countPerRequest, firstKey, series, _) = run[0];
        var count = run.Length * countPerRequest;
        var periodKey = register.GetPeriodKey(requestedDate, series);
        var period = register.GetOrDraftPeriod(periodKey, context.OwnerUserId);
        var usage = RegisterFootprint.ForCounterChange(periodKey);
        foreach (ref readonly var request in run)
        {
            var keyLength = command.Fields[request.Key.Range].Length;
            usage = usage.Plus(RegisterFootprint.ForRecord(context, request.Reference, keyLength));
        }

        var failure = CheckNextNumbers(sequence, register, period, requestedDate, count) ?? CheckQuota(usage, context);
        if (failure is not null)
        {
            return failure.Value;
        }

        var date = ChooseDocumentDate(register, period, requestedDate);
        var keyRetentionEndsAtMs = firstKey.Digest is null
            ? 0
            : context.ClusterTimeMs + sequence.Row.IdempotencyKeyRetentionMs;
        var lastId = period.LastIssuedId;
        for (var i = 0; i < run.Length; i++)
        {
            lastId += countPerRequest;
            var entry = new RegisterEntry(
                RegisterEntryKind.Issued,
                EntryOrigin.Of(context),
                lastId,
                countPerRequest,
                date
            )
            {
                IdempotencyKey = run[i].Key.GetText(command.Fields) ?? "",
                KeyRetentionEndsAtMs = keyRetentionEndsAtMs,
                Reference = run[i].Reference,
            };
            _newEntries[i] = (entry, run[i].Key.Digest);
        }

        register.AddEntries(period, _newEntries.AsSpan(0, run.Length), context.OwnerUserId, _scratch);
        _sequences.RecordUse(sequence, context);
        context.Emit(new IdsIssued(sequence.Row.Name, count));
        var template = register.GetNumberTemplate(date, series);
        return CreateSuccessResult(period.LastIssuedId + 1, count, keyRetentionEndsAtMs, template);
    }

    /// <summary>
    /// Returns a rejection if a register cannot issue the requested numbers. This method does not check quotas.
    /// </summary>
    private CommandResult? CheckNextNumbers(
        Sequence sequence,
        Register register,
        in PeriodRow period,
        DateOnly date,
        int count
    )
    {
        var (periodStart, series) = period.Key;
        var rejection = CheckSeriesPresence(register, series.Length > 0) ?? register.Series.Check(series, MaxSeries);
        if (rejection is not null)
        {
            return rejection;
        }

        if (register.GetClosedAtMs(periodStart) is > 0 and var closedAtMs)
        {
            // This comes before the suspension, because the request would still fail after a resume.
            return CommandResult.FromStatus(CommandStatus.PeriodClosed, new ClosedPeriod(closedAtMs));
        }

        if (register.IsTrimmed(periodStart))
        {
            return CommandResult.FromStatus(CommandStatus.PeriodTrimmed);
        }

        if (sequence.Row.IsSuspended)
        {
            return _sequences.RejectAsSuspended(exists: true);
        }

        // Never issue long.MaxValue, so that computing the last issued ID plus 1 cannot overflow.
        var lastId = period.LastIssuedId;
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

    private CommandResult? CheckQuota(QuotaUsage additional, CommandContext context) =>
        _quotas.CheckQuota(QuotaResource.Registers, context.User, additional);

    private Register AddRegister(Sequence sequence, RegisterRow row, RecordTracker tracker)
    {
        var register = new Register(tracker, services.History, row, sequence.Row);
        sequence.Numbering = new RegisterNumbering(this, register);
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
                ? register.FindSharedPeriod(periodStart)?.StartId
                : null;

            // An application that declares the start of a period must still start after that period is trimmed.
            if (existing != requested && !register.IsPermanentlyClosed(periodStart))
            {
                var existingText = existing is null ? "" : $"{name}={existing}";
                return new SettingMismatch(ResourceSetting.PeriodStartId, existingText, $"{name}={requested}");
            }
        }

        return null;
    }

    private CommandResult CreateRegister(CreateRegisterCommand create, CommandContext context)
    {
        if (_sequences.Find(create.RegisterName) is { } sequence)
        {
            return FindMismatch(sequence, create)?.ToResult()
                ?? CommandResult.Ok(sequence.GetSettings(alreadyExisted: true));
        }

        var usage = RegisterFootprint
            .PerRegister.Plus(RegisterFootprint.ForNumberFormat(create.FormatPattern.Length))
            .Plus(RegisterFootprint.PerNewPeriod.Times(create.StartIdsByPeriodName?.Count ?? 0));
        var rejection = CheckTombstone(create)
            ?? _sequences.CheckQuota(create.RegisterName.Length, context)
            ?? CheckQuota(usage, context);
        if (rejection is not null)
        {
            return rejection.Value;
        }

        var retentionMs = create.IdempotencyKeyRetentionMs ?? IdempotencyKeyRules.DefaultRetentionMs;
        var added = _sequences.Create(create.RegisterName, create.StartId, step: 1, retentionMs, context);
        DefineRegister(added, create, services.Tracker, context.LogPosition, context.OwnerUserId);
        return CommandResult.Ok(added.GetSettings(alreadyExisted: false));
    }

    private CommandResult? CheckTombstone(CreateRegisterCommand create)
    {
        var lowestStartId = (create.StartIdsByPeriodName ?? NoPeriodStartIds).Values.Append(create.StartId).Min();
        return _sequences.CheckTombstone(create.RegisterName, lowestStartId);
    }

    private void DefineRegister(
        Sequence sequence,
        CreateRegisterCommand create,
        RecordTracker tracker,
        ulong position,
        ulong owner
    )
    {
        var rule = create.PeriodRule;
        var row = new RegisterRow(create.RegisterName, rule, create.IsChronological, create.MaxLength, position);
        var register = AddRegister(sequence, row, tracker);
        register.SetFormatFromPeriod(new NumberFormatRow(EffectiveFromDate: default, create.FormatPattern, owner));
        foreach (var (name, start) in create.StartIdsByPeriodName ?? NoPeriodStartIds)
        {
            if (!rule.TryParsePeriodName(name, out var periodStart))
            {
                throw new UnreachableException($"The invalid period '{name}' has passed validation.");
            }

            register.SetPeriod(new PeriodRow(new PeriodKey(periodStart, Series: ""), start, owner));
        }
    }

    private CommandResult VoidNumber(Register register, VoidNumberCommand command, CommandContext context)
    {
        var status = FindNumber(register, command, out var number);
        if (status != CommandStatus.Ok)
        {
            return CommandResult.FromStatus(status);
        }

        if (register.FindVoid(number) is { } existing)
        {
            var template = GetTemplateOfVoid(register, number, existing.StatedDate);
            return CommandResult.FromStatus(
                CommandStatus.NumberAlreadyVoided,
                new VoidedNumber(number.Id, existing.Origin.WallClockMs, template)
            );
        }

        // A number without a document must be explained to auditors, so a user who can issue no more may still void.
        var usage = RegisterFootprint.ForVoidOrRange(context, command.Reason);
        if (
            _quotas.CheckQuota(QuotaResource.Registers, context.User, usage, Budget.MarginLimitPercent) is { } rejection
        )
        {
            return rejection;
        }

        var entry = new VoidEntry(EntryOrigin.WithSubject(context), number.Id, command.Reason)
        {
            StatedDate = FindStatedDate(register, number, command),
        };
        register.AddVoid(number, entry, context.OwnerUserId, _scratch);
        _sequences.RecordUse(_sequences.Find(command.RegisterName)!, context);
        return CommandResult.Ok(
            new VoidedNumber(number.Id, context.WallClockMs, GetTemplateOfVoid(register, number, entry.StatedDate))
        );
    }

    private DateOnly? FindStatedDate(Register register, in RegisterNumber number, VoidNumberCommand command) =>
        services.HasFeatureLevel(FeatureLevel.Second) && register.LacksText(number)
            ? register.ParseNumber(command.FormattedNumber)?.Date
            : null;

    /// <remarks>
    /// At feature level 1, results and audit records give all numbers of a range the date of its end.
    /// </remarks>
    private NumberTemplate GetTemplateOfVoid(Register register, in RegisterNumber number, DateOnly? statedDate) =>
        services.HasFeatureLevel(FeatureLevel.Second)
            ? register.GetKnownTemplate(number, statedDate)
            : register.GetNumberTemplate(number);

    private static CommandResult CreateSuccessResult(
        long first,
        int count,
        long expiresAtMs,
        NumberTemplate template
    ) => CommandResult.Ok(new IssuedIds(first, first + count - 1, Step: 1, expiresAtMs, template));
}
