using System;
using System.Linq;

namespace Ordo.StateMachine;

// This file answers retries. The idempotency key of a document number lasts as long as its register entry.
internal sealed partial class RegisterTable
{
    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not IssueNumbersCommand { IdempotencyKey: { } key } issue
            || _sequences.Find(issue.RegisterName) is not { NumberRegister: { } register }
            || register.FindByKey(KeyDigest.Of(key)) is not { } stored
            || !IsRetry(register, stored, issue, clusterTimeMs)
        )
        {
            return null;
        }

        return CreateStoredResult(register, stored);
    }

    /// <summary>
    /// Revises the stored result of a retried request if one of its numbers has been voided. This keeps the client
    /// from putting a voided number on a document. In doubt, the result is withheld.
    /// </summary>
    public override CommandResult ReviseStoredResult(Command command, in CommandResult result)
    {
        if (result.Payload is GroupResults group)
        {
            var revised = NextGroupCommand.SplitRuns(group).Select(own => ReviseStoredResult(command, own));
            return result with { Payload = new GroupResults([.. revised]) };
        }

        if (
            result.Status is not (CommandStatus.Ok or CommandStatus.IdempotencyKeyReused)
            || result.Payload is not IssuedIds { Template: { } template } ids
        )
        {
            return result;
        }

        if (
            _sequences.Find(command.TargetName)?.NumberRegister is not { } register
            || register.Periods.Find(register.GetPeriodKey(template.DocumentDate, template.Series)) is not { } period
            || register.IsTrimmed(period.PeriodStartDate)
            || !period.HasIssued(ids.LastId)
        )
        {
            return CommandResult.FromStatus(CommandStatus.ResponseDiscarded);
        }

        if (!register.ReadVoids(period, ids.FirstId, ids.LastId).Any())
        {
            return result;
        }

        return result.Status == CommandStatus.Ok
            ? result with
            {
                Status = CommandStatus.NumberVoided,
            }
            : result with
            {
                Payload = new ReusedIdempotencyKey(ids.KeyRetentionEndsAtMs),
            };
    }

    /// <inheritdoc cref="INumbering.TryGetIdempotencyKeyInfo"/>
    internal static bool TryGetIdempotencyKeyInfo(Register register, string key, out IdempotencyKeyInfo info)
    {
        var stored = register.FindByKey(KeyDigest.Of(key));
        info = stored is null ? default : DescribeKey(register, stored.Value);
        return stored is not null;
    }

    public ulong FindKnownKeys(in EncodedCommand command, ReadOnlySpan<KeyDigest> keys, long timeMs) =>
        _sequences.Find(command.TargetName) is { } sequence
            ? services.History.FindKnownKeys(HistoryTable.PermanentKeys, sequence.Row.Name, keys, timeMs)
            : 0;

    public CommandResult? ReplayOrRejectKeyReuse(
        in EncodedCommand command,
        in IssueNumbersFields request,
        CommandContext context
    )
    {
        if (
            _sequences.Find(command.TargetName)?.NumberRegister is not { } register
            || register.FindByKey(request.Key.Digest) is not { } stored
        )
        {
            return null;
        }

        var issue = (IssueNumbersCommand)request.ToCommand(register.Row.RegisterName, command.Fields);
        if (IsRetry(register, stored, issue, context.ClusterTimeMs))
        {
            var replay = CreateStoredResult(register, stored) with { Replay = ReplaySource.IdempotencyKey };
            return _sequences.RecordUseIfOk(issue.RegisterName, replay, context);
        }

        if (!services.HasFeatureLevel(FeatureLevel.Second))
        {
            var number = register.GetNumberTemplate(stored).Format(stored.Id);
            return new ReusedIdempotencyKey(stored.Entry.KeyRetentionEndsAtMs, number).ToResult();
        }

        // The caller may put the number of this rejection on its document, so a void number is withheld.
        var earlier = CreateStoredResult(register, stored);
        return earlier.Status == CommandStatus.Ok
            ? CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, earlier.Payload)
            : new ReusedIdempotencyKey(stored.Entry.KeyRetentionEndsAtMs).ToResult();
    }

    /// <summary>Returns whether a request repeats the one that first used its key.</summary>
    /// <remarks>
    /// Another series or reference suggests another document, such as order 1 of another branch. So does a date that
    /// could not have produced the entry, such as that of the next day's order 1. At feature level 1, the date counts
    /// only after the key retention.
    /// </remarks>
    private bool IsRetry(Register register, in RegisterNumber stored, IssueNumbersCommand request, long timeMs)
    {
        var (period, _, entry) = stored;
        var (_, date, count, _, series, reference) = request;
        var mayHaveBeenMovedForward =
            register.Row.EnforcesDateOrder
            && date < entry.DocumentDate
            && register.GetPeriodKey(date, series) == period.Key;
        var ignoresDate = !services.HasFeatureLevel(FeatureLevel.Second) && timeMs < entry.KeyRetentionEndsAtMs;
        return entry.Count == count
            && period.Series == series
            && (reference is null || entry.Reference.Length == 0 || entry.Reference == reference)
            && (ignoresDate || date == entry.DocumentDate || mayHaveBeenMovedForward);
    }

    /// <summary>
    /// Returns the result of an earlier request, or a rejection if one of its numbers has been voided.
    /// </summary>
    private static CommandResult CreateStoredResult(Register register, in RegisterNumber stored)
    {
        var info = DescribeKey(register, stored);
        var ids = new IssuedIds(info.FirstId, info.LastId, Step: 1, info.ExpiresAtMs, info.NumberTemplate);
        return CommandResult.FromStatus(info.IsVoided ? CommandStatus.NumberVoided : CommandStatus.Ok, ids);
    }

    private static IdempotencyKeyInfo DescribeKey(Register register, in RegisterNumber first) =>
        new(
            first.Id,
            first.Entry.LastId,
            SequenceStep: 1,
            first.Entry.KeyRetentionEndsAtMs,
            register.GetNumberTemplate(first),
            IsVoided: register.ReadVoids(first.Period, first.Id, first.Entry.LastId).Any()
        );
}
