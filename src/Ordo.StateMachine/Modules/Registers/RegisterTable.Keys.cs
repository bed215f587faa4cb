using System;
using System.Text;

namespace Ordo.StateMachine;

// This file answers retries. The idempotency key of a document number lasts as long as its register entry, and at least
// for the key retention. While the entry is in memory, the register's index finds the key in it. If the entry is purged
// before the retention ends, the key moves to the sequence's key table.
internal sealed partial class RegisterTable
{
    public override CommandResult? FindResultByIdempotencyKey(Command command, long clusterTimeMs)
    {
        if (
            command is not IssueNumbersCommand { IdempotencyKey: { } key } issue
            || _sequences.Find(issue.RegisterName) is not { NumberRegister: { } register } sequence
            || FindRequest(sequence, Encoding.UTF8.GetBytes(key), clusterTimeMs) is not { } stored
            || !IsRetry(register, stored, issue.DocumentDate, issue.Series, issue.Count, clusterTimeMs)
        )
        {
            return null;
        }

        return CreateStoredResult(register, stored);
    }

    /// <summary>
    /// Replaces the stored result of a retried request with a rejection if one of its numbers has been voided. This
    /// keeps the client from putting a voided number on a document. In doubt, the result is withheld.
    /// </summary>
    public override CommandResult ReviseStoredResult(Command command, in CommandResult result, long clusterTimeMs)
    {
        if (result is not { Status: CommandStatus.Ok, Payload: IssuedIds { Template: { } template } ids })
        {
            return result;
        }

        var register = _sequences.Find(command.TargetName)?.NumberRegister;
        var period = register?.Periods.FindActive(register.GetPeriodKey(template.DocumentDate, template.Series));
        if (period is not null && ids.FirstId >= period.Row.FirstStoredId)
        {
            var hasVoidedNumber = period.CountVoids(ids.FirstId, ids.LastId) > 0;
            return hasVoidedNumber ? result with { Status = CommandStatus.NumberVoided } : result;
        }

        // The entries have been archived and purged. Only an unexpired key still records whether one was void.
        return FindResultByIdempotencyKey(command, clusterTimeMs) is { } keyed && ids.Equals(keyed.Payload)
            ? result with
            {
                Status = keyed.Status,
            }
            : CommandResult.FromStatus(CommandStatus.ResponseDiscarded);
    }

    /// <inheritdoc cref="ISequencesView.TryGetIdempotencyKeyInfo"/>
    internal static bool TryGetIdempotencyKeyInfo(
        Sequence sequence,
        string key,
        long timeMs,
        out IdempotencyKeyInfo info
    )
    {
        if (
            IdempotencyKeyRules.Validate(key) is not null
            || FindRequest(sequence, Encoding.UTF8.GetBytes(key), timeMs) is not { } stored
        )
        {
            info = default;
            return false;
        }

        var template = sequence.NumberRegister!.GetNumberTemplate(stored.DocumentDate, stored.Series);
        info = new IdempotencyKeyInfo(
            stored.FirstId,
            stored.LastId,
            SequenceStep: 1,
            stored.KeyExpiresAtMs,
            template,
            stored.IsVoided
        );
        return true;
    }

    /// <summary>Returns the answer to a request whose key is in use, or null if the request has no such key.</summary>
    private static CommandResult? ReplayOrRejectKeyReuse(Sequence sequence, in IssueNumbersFields request, long timeMs)
    {
        if (request.IdempotencyKey.IsEmpty || FindRequest(sequence, request.IdempotencyKey, timeMs) is not { } stored)
        {
            return null;
        }

        var register = sequence.NumberRegister!;
        if (IsRetry(register, stored, request.DocumentDate, request.Series, request.Count, timeMs))
        {
            return CreateStoredResult(register, stored) with { Replay = ReplaySource.IdempotencyKey };
        }

        var number = register.GetNumberTemplate(stored.DocumentDate, stored.Series).Format(stored.FirstId);
        return new ReusedIdempotencyKey(stored.KeyExpiresAtMs, number).ToResult();
    }

    private static KeyedRequest? FindRequest(Sequence sequence, ReadOnlySpan<byte> key, long timeMs)
    {
        var register = sequence.NumberRegister!;
        if (register.FindRequest(key, timeMs) is { } request)
        {
            return request;
        }

        if (
            sequence.IdempotencyKeys is not { Queues.Count: > 0 } keys
            || !keys.TryFind(KeyDigest.Of(key), timeMs, out var record)
        )
        {
            return null;
        }

        var fingerprint = new ArchivedFingerprint(record.Fingerprint);
        var series = register.Series.GetName(fingerprint.SeriesIndex);
        return new KeyedRequest(
            fingerprint.DocumentDate,
            series,
            record.First,
            fingerprint.IdCount,
            record.ExpiresAtMs,
            fingerprint.IsVoided
        );
    }

    /// <summary>Returns whether a request repeats the one that first used its key.</summary>
    /// <remarks>
    /// Another series suggests another document, such as order 1 of another branch. During the key retention, the date
    /// may differ, as in a retry after midnight. After it, a date that could not have produced the entry also suggests
    /// another document, such as order 1 of the next year.
    /// </remarks>
    private static bool IsRetry(
        Register register,
        in KeyedRequest stored,
        DateOnly date,
        string series,
        int count,
        long timeMs
    )
    {
        var mayHaveBeenMovedForward =
            register.Row.EnforcesDateOrder
            && date < stored.DocumentDate
            && register.GetPeriodKey(date, series) == register.GetPeriodKey(stored.DocumentDate, series);
        return stored.Count == count
            && stored.Series == series
            && (timeMs < stored.KeyExpiresAtMs || date == stored.DocumentDate || mayHaveBeenMovedForward);
    }

    /// <summary>
    /// Returns the result of an earlier request, or a rejection if one of its numbers has been voided.
    /// </summary>
    private static CommandResult CreateStoredResult(Register register, in KeyedRequest stored)
    {
        var template = register.GetNumberTemplate(stored.DocumentDate, stored.Series);
        var result = CreateSuccessResult(stored.FirstId, stored.Count, stored.KeyExpiresAtMs, template);
        return stored.IsVoided ? result with { Status = CommandStatus.NumberVoided } : result;
    }

    /// <summary>
    /// Frees the memory of some archived entries, and keeps their keys if the retention has not ended.
    /// </summary>
    private void Purge(Sequence sequence, CommandContext context)
    {
        var register = sequence.NumberRegister!;
        register.Purge(_limits.MaxEntriesPurgedPerCommand, KeepKey);
        if (register.HasEntriesToPurge)
        {
            _registersToPurge.Add(sequence.Row.Name);
        }
        else
        {
            _registersToPurge.Remove(sequence.Row.Name);
        }

        void KeepKey(ReadOnlySpan<byte> key, in KeyedRequest request, ulong owner)
        {
            if (request.KeyExpiresAtMs <= context.ClusterTimeMs)
            {
                return;
            }

            var seriesIndex = register.Series.FindIndex(request.Series);
            var record = new IdempotencyRecord(
                (byte)SequenceRecordKind.SequenceIdempotencyKey,
                KeyDigest.Of(key)!.Value,
                IdempotencyRecord.GetArchivedQueueId(request.KeyExpiresAtMs - context.ClusterTimeMs),
                new ArchivedFingerprint(request.Count, request.DocumentDate, seriesIndex, request.IsVoided).PackedValue,
                request.FirstId,
                request.KeyExpiresAtMs,
                owner
            );
            _idempotencyKeys.Add(sequence.GetOrCreateIdempotencyKeys(), record);
        }
    }
}
