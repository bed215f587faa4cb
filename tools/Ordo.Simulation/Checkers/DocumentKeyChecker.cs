using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks the idempotency keys of document numbers. A key is in use until its period is trimmed, which must not happen
/// during its retention. Until then, it never gets a second number, and a voided number is never replayed as valid.
/// Afterward, the key is free again.
/// </summary>
/// <remarks>
/// The checker knows only the commands of its own cluster. It ignores the keys that a restored backup contains.
/// </remarks>
internal sealed class DocumentKeyChecker(SimulationCounters counters)
{
    private readonly Dictionary<string, ModelRegister> _registers = [];

    /// <param name="clusterTimeMs">The cluster time at which the command was executed.</param>
    /// <param name="featureLevel">The feature level at which the command was executed.</param>
    public void OnCommandApplied(CommandExecution execution, long clusterTimeMs, int featureLevel)
    {
        var (command, result) = (execution.Envelope.Command, execution.Result);
        if (result.Replay == ReplaySource.Session)
        {
            return; // The request did not reach the register.
        }

        if (command is CreateRegisterCommand create && result.Status == CommandStatus.Ok)
        {
            var retentionMs = result.GetPayload<SequenceSettings>().KeyRetentionMs;
            _registers.TryAdd(create.RegisterName, new ModelRegister(create) { RetentionMs = retentionMs });
        }

        if (!_registers.TryGetValue(command.TargetName, out var register))
        {
            return;
        }

        if (command is IssueNumbersCommand { IdempotencyKey: not null } issue)
        {
            CheckRequest(register, issue, execution, clusterTimeMs, featureLevel);
        }
        else if (result.Status == CommandStatus.Ok)
        {
            UpdateModel(register, execution, clusterTimeMs);
        }
    }

    private void UpdateModel(ModelRegister register, CommandExecution execution, long nowMs)
    {
        switch (execution.Envelope.Command)
        {
            case SetKeyRetentionCommand change:
                register.RetentionMs = change.IdempotencyKeyRetentionMs;
                break;
            case DeleteSequenceCommand delete:
                _registers.Remove(delete.Name);
                break;
            case VoidNumberCommand:
                register.MarkVoided(execution.Result.GetPayload<VoidedNumber>());
                break;
            case TrimRegisterCommand trim:
                foreach (var key in register.GetKeysThrough(trim.ThroughPeriodName).Where(key => !key.IsTrimmed))
                {
                    if (nowMs < key.Ids.KeyRetentionEndsAtMs)
                    {
                        throw CreateViolation(execution, $"a key is retained until {key.Ids.KeyRetentionEndsAtMs}");
                    }

                    key.IsTrimmed = true;
                    counters.DocumentKeysTrimmed++;
                }

                break;
        }
    }

    private void CheckRequest(
        ModelRegister register,
        IssueNumbersCommand issue,
        CommandExecution execution,
        long nowMs,
        int featureLevel
    )
    {
        var result = execution.Result;
        if (IsRejectedBeforeExecution(result))
        {
            return;
        }

        if (register.Keys.TryGetValue(issue.IdempotencyKey!, out var key))
        {
            if (!key.IsTrimmed)
            {
                CheckRequestWithUsedKey(register, key, issue, execution, nowMs, featureLevel);
                return;
            }

            if (result.IsReplayed || result.Status == CommandStatus.IdempotencyKeyReused)
            {
                throw CreateViolation(execution, "the period of its key is trimmed");
            }

            counters.DocumentKeysFreedAndUsedAgain += result.Status == CommandStatus.Ok ? 1 : 0;
        }

        if (result is { Status: CommandStatus.Ok, IsReplayed: false })
        {
            if (result.Ids.KeyRetentionEndsAtMs != nowMs + register.RetentionMs)
            {
                throw CreateViolation(execution, $"the retention ends at {nowMs + register.RetentionMs}");
            }

            register.Keys[issue.IdempotencyKey!] = new ModelKey(result.Ids, issue.Reference);
        }
    }

    private void CheckRequestWithUsedKey(
        ModelRegister register,
        ModelKey key,
        IssueNumbersCommand issue,
        CommandExecution execution,
        long nowMs,
        int featureLevel
    )
    {
        var number = key.Ids.Template!.Format(key.Ids.FirstId);
        var replayStatus = key.IsVoided ? CommandStatus.NumberVoided : CommandStatus.Ok;
        var ignoresDate = featureLevel == FeatureLevel.Initial && nowMs < key.Ids.KeyRetentionEndsAtMs;
        var rejection = (featureLevel, key.IsVoided) switch
        {
            (FeatureLevel.Initial, _) => new ReusedIdempotencyKey(key.Ids.KeyRetentionEndsAtMs, number).ToResult(),
            (_, true) => new ReusedIdempotencyKey(key.Ids.KeyRetentionEndsAtMs).ToResult(),
            (_, false) => CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, key.Ids),
        };
        var expected = register.IsRetry(key, issue, ignoresDate)
            ? CommandResult.FromStatus(replayStatus, key.Ids) with
            {
                Replay = ReplaySource.IdempotencyKey,
            }
            : rejection;
        if (execution.Result != expected)
        {
            throw CreateViolation(execution, $"its key belongs to {number}, so the result must be {expected}");
        }

        counters.DocumentRetriesAfterRetention += nowMs >= key.Ids.KeyRetentionEndsAtMs ? 1 : 0;
    }

    private static bool IsRejectedBeforeExecution(in CommandResult result) =>
        result.ExceedsResponseQuota
        || result.Status
            is CommandStatus.Unauthenticated
                or CommandStatus.SessionNotFound
                or CommandStatus.SessionWindowExceeded
                or CommandStatus.ResponseDiscarded
                or CommandStatus.RequestNumberReused
        || result.Status == CommandResult.Forbidden.Status;

    private static InvariantViolationException CreateViolation(CommandExecution execution, string expectation) =>
        new(
            nameof(DocumentKeyChecker),
            $"{execution.Envelope.Command} returned {execution.Result} at position {execution.Position}, but "
                + expectation
        );

    /// <summary>The numbers that a key received.</summary>
    private sealed record ModelKey(IssuedIds Ids, string? Reference)
    {
        public DateOnly Date => Ids.Template!.DocumentDate;

        public string Series => Ids.Template!.Series;

        public bool IsVoided { get; set; }

        public bool IsTrimmed { get; set; }
    }

    private sealed class ModelRegister(CreateRegisterCommand settings)
    {
        public required long RetentionMs { get; set; }

        public Dictionary<string, ModelKey> Keys { get; } = [];

        /// <summary>Only a request that could have produced the entry counts as a retry.</summary>
        public bool IsRetry(ModelKey key, IssueNumbersCommand issue, bool ignoresDate)
        {
            var couldGetSameDate = settings.IsChronological
                ? issue.DocumentDate <= key.Date && GetPeriodName(issue.DocumentDate) == GetPeriodName(key.Date)
                : issue.DocumentDate == key.Date;
            return issue.Count == key.Ids.LastId - key.Ids.FirstId + 1
                && issue.Series == key.Series
                && (issue.Reference is null || key.Reference is null || issue.Reference == key.Reference)
                && (ignoresDate || couldGetSameDate);
        }

        public void MarkVoided(VoidedNumber voided)
        {
            foreach (var key in Keys.Values.Where(key => key.Ids.FirstId <= voided.Id && voided.Id <= key.Ids.LastId))
            {
                key.IsVoided |=
                    key.Series == voided.Template.Series
                    && GetPeriodName(key.Date) == GetPeriodName(voided.Template.DocumentDate);
            }
        }

        public IEnumerable<ModelKey> GetKeysThrough(string periodName) =>
            Keys.Values.Where(key => string.CompareOrdinal(GetPeriodName(key.Date), periodName) <= 0);

        private string GetPeriodName(DateOnly date) =>
            settings.PeriodRule.GetPeriodName(settings.PeriodRule.GetPeriodStartDate(date));
    }
}
