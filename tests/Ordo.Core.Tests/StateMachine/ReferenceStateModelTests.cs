using Ordo.Simulation;

namespace Ordo.StateMachine.Tests;

public sealed class ReferenceStateModelTests
{
    private const int CommandsPerSeed = 2000;

    [Fact]
    public void State_machine_matches_the_reference_model()
    {
        var seen = new HashSet<(ApplyOutcome Outcome, CommandResult Result)>();
        foreach (var seed in TestSeed.GetSeeds(20))
        {
            RunWorkloadAndCompareWithModel(new RandomCommandWorkload(seed) { UsesCounterModule = true }, seed, seen);
        }

        foreach (var seed in TestSeed.GetSeeds(TestRun.ChooseCount(usual: 6, exhaustive: 20)))
        {
            RunWorkloadAndCompareWithModel(new RandomCommandWorkload(seed, topicsOnly: true), seed, seen);
        }

        // Check that the workloads have covered every outcome, status and quota.
        Assert.All(Enum.GetValues<ApplyOutcome>(), outcome => Assert.Contains(seen, entry => entry.Outcome == outcome));
        Assert.All(Enum.GetValues<CommandStatus>().Where(status => !IsOutsideModel(status)), status =>
            Assert.Contains(seen, entry => entry.Result.Status == status)
        );
        Assert.Contains(seen, entry => entry.Result is { Status: CommandStatus.Ok, IsReplayed: true });
        QuotaResource[] outsideModel =
        [
            QuotaResource.Sessions,
            QuotaResource.Registers,
            QuotaResource.Leases,
            QuotaResource.Locks,
            QuotaResource.Tree,
            QuotaResource.Keys,
            QuotaResource.Audit,
        ];
        Assert.All(Enum.GetValues<QuotaResource>().Except(outsideModel), resource =>
            Assert.Contains(seen, entry => entry.Result.Payload is ExceededQuota quota && quota.Resource == resource)
        );
    }

    /// <summary>
    /// Returns whether the reference model can never produce this status. The model has no users, restores, leases,
    /// locks, registers, deliveries or tree. Its commands are small and carry no topic IDs.
    /// </summary>
    private static bool IsOutsideModel(CommandStatus status) =>
        status
            is CommandStatus.Unauthenticated
                or CommandStatus.Forbidden
                or CommandStatus.CheckpointTooLarge
                or CommandStatus.TopicReplaced
                or (>= CommandStatus.ConsumerMoved and <= CommandStatus.ReplayInProgress)
                or (>= CommandStatus.UserNotFound and < CommandStatus.SequenceNotFound)
                or (>= CommandStatus.SequenceSuspended and < CommandStatus.TopicNotFound)
                or (>= CommandStatus.LeaseNotFound and <= CommandStatus.TooManyEphemerals);

    private static void RunWorkloadAndCompareWithModel(
        RandomCommandWorkload workload,
        ulong seed,
        HashSet<(ApplyOutcome Outcome, CommandResult Result)> seen
    )
    {
        var state = new OrdoState(
            CounterModule.Modules.WithoutAuditLog().WithLimits(RandomCommandWorkload.SmallStateLimits)
        );
        var model = new ReferenceStateModel(RandomCommandWorkload.SmallStateLimits);
        for (var step = 0; step < CommandsPerSeed; step++)
        {
            var envelope = workload.NextEnvelope();
            var precheckStatus = envelope.SessionRequestId is { } request
                ? state.Sessions.PrecheckRequest(request)
                : CommandStatus.None;
            var applied = state.Apply(workload.Encode(envelope));
            var expected = model.Apply(envelope);

            var context = new StepContext(seed, step, envelope);
            context.AssertEqual(expected, (applied.Outcome, applied.Result));
            context.AssertEqual((model.Position, model.ClusterTimeMs), (state.Position, state.ClusterTimeMs));
            if (
                precheckStatus != CommandStatus.None
                && applied.Outcome == ApplyOutcome.Applied
                && applied.Result.Status is not (CommandStatus.SessionNotFound or CommandStatus.FeatureLevelTooLow)
            )
            {
                context.AssertEqual(applied.Result.Status, precheckStatus);
            }

            context.AssertEqual(model.Keys.Count, state.HistoryCounts.ExpiringKeys);
            CompareReads(state, model, workload, context);
            // Other commands affect topics only by expiring messages, so an occasional comparison is enough.
            if (envelope.Command is TopicCommand or SetBudgetsCommand || step % 16 == 0)
            {
                context.AssertEqual(
                    model.Topics.ToString(),
                    ReferenceTopicTableModel.FormatActualTopics(state.Topics, state.Consumers)
                );
                foreach (var (resource, bytes) in model.Topics.BytesByResource)
                {
                    context.AssertEqual((resource, bytes), (resource, state.Quotas.GetUsage(resource).MemoryBytes));
                }
            }

            if (step % 100 == 0)
            {
                state.CompactHistory();
                state.VerifyHistory();
            }

            seen.Add((applied.Outcome, applied.Result));
            workload.ObserveResult(applied.Result);
        }
    }

    private static void CompareReads(
        OrdoState state,
        ReferenceStateModel model,
        RandomCommandWorkload workload,
        StepContext context
    )
    {
        var (name, key, session, number) = (
            workload.NextSequenceName(),
            workload.NextIdempotencyKey(),
            workload.PickRecentSessionId(),
            workload.PickRandomRequestNumber()
        );
        IdempotencyKeyInfo? foundKey = state.Sequences.TryGetIdempotencyKeyInfo(
            name,
            key,
            state.ClusterTimeMs,
            out var info
        )
            ? info
            : null;
        CommandResult? foundResponse = state.TryGetStoredSessionResult(session, number, out var response)
            ? response
            : null;
        context.AssertEqual((name, key, model.FindIdempotencyKeyInfo(name, key)), (name, key, foundKey));
        var expectedResponse = model.FindStoredSessionResult(session, number);
        context.AssertEqual((session, number, expectedResponse), (session, number, foundResponse));

        var expected = model
            .Sequences.OrderBy(sequence => sequence.Key, StringComparer.Ordinal)
            .Select(sequence => new SequenceState(
                sequence.Key,
                sequence.Value.StartId,
                sequence.Value.IdIncrement,
                (long)sequence.Value.LastId,
                sequence.Value.IdempotencyKeyRetentionMs
            ));
        context.AssertEqual(true, expected.SequenceEqual(state.Sequences.List("", 100)));
    }

    /// <summary>Describes a step only if it fails, because formatting takes longer than the step itself.</summary>
    private sealed class StepContext(ulong seed, int step, CommandEnvelope envelope)
    {
        public void AssertEqual<T>(T expected, T actual)
        {
            if (!EqualityComparer<T>.Default.Equals(expected, actual))
            {
                Assert.Fail($"seed {seed}, step {step}: {envelope}\nExpected: {expected}\nActual: {actual}");
            }
        }
    }
}
