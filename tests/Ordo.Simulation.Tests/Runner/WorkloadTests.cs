using System.Reflection;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>The generated workload covers every command and read, and the state machine passes its checkers.</summary>
public sealed class WorkloadTests
{
    private const int CommandsBetweenRestores = 400;

    [Fact]
    [Tier(TestTier.Integration)]
    public void Simulated_clusters_apply_every_kind_of_command_between_restarts_and_restores()
    {
        var missing = CounterModule.Modules.Commands.ToHashSet();
        missing.Remove(BatchCommand.Definition); // The checkers see only the commands inside a batch.
        missing.Remove(ChangeConfigurationCommand.Definition); // Only the etcd backend uses it.
        var counters = new SimulationCounters();
        for (ulong seed = 1; seed <= 10 && !IsComplete(); seed++)
        {
            var profile = SimulationProfile.CreateRandom(new SeededRandom(seed), "restarts") with
            {
                HasRandomCommandClients = true,
                HasLockClients = true,
            };
            var world = new Simulation.SimulationWorld(seed, profile) { CommandApplied = RecordAppliedKind };
            var violation = InvariantViolationException.RunAndCaptureViolation(world.Run);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            counters.Add(world.Counters);
        }

        Assert.True(
            missing.Count == 0,
            $"Kinds that were never applied successfully: {string.Join(", ", missing.Select(command => command.Kind))}. Add them to {nameof(CommandGenerator)}."
        );
        Assert.True(IsComplete(), "No member restarted from a snapshot, or no request or backup met a suspension.");

        bool IsComplete() =>
            missing.Count == 0
            && counters
                is { RestartsFromSnapshot: > 0, RequestsRejectedAsSuspended: > 0, SequencesSuspendedInBackups: > 0 };

        void RecordAppliedKind(CommandExecution execution)
        {
            if (execution.Result.Status == CommandStatus.Ok)
            {
                missing.Remove(execution.Envelope.Command.GetDefinition());
            }
        }
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Simulated_batches_contain_every_batchable_kind_of_command_and_retries_and_fences()
    {
        var batched = new List<CommandExecution>();
        for (ulong seed = 1; seed <= 10 && !IsComplete(); seed++)
        {
            var profile = SimulationProfile.CreateRandom(new SeededRandom(seed), "locks") with { HasBatches = true };
            var world = new Simulation.SimulationWorld(seed, profile) { CommandApplied = batched.Add };
            var violation = InvariantViolationException.RunAndCaptureViolation(world.Run);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            batched.RemoveAll(execution => execution.IndexInEntry == 0 || execution.Result.Status != CommandStatus.Ok);
        }

        Assert.True(IsComplete());

        bool IsComplete() =>
            batched.Exists(execution => execution.Envelope.Command.Fence is not null)
            && batched.DistinctBy(execution => execution.Result.Replay).Count() == Enum.GetValues<ReplaySource>().Length
            && batched.DistinctBy(execution => execution.Envelope.Command.GetDefinition()).Count()
                == CounterModule.Modules.Commands.Count(definition => definition.IsBatchable);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Real_client_merges_keys_is_throttled_loses_sessions_and_leaves_silent_members()
    {
        var counters = new SimulationCounters();
        for (ulong seed = 1; seed <= 40 && !IsComplete(); seed++)
        {
            var profile = SimulationProfile.CreateRandom(new SeededRandom(seed), "all") with { ClientCount = 14 };
            var world = new Simulation.SimulationWorld(seed, profile);
            var violation = InvariantViolationException.RunAndCaptureViolation(world.Run);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            counters.Add(world.Counters);
        }

        Assert.True(IsComplete(), "The real client has not met every kind of event.");

        bool IsComplete() =>
            counters
                is { RequestsThrottled: > 0, ExecutedRequestsRetriedAfterEviction: > 0 }
                    and { MergedKeyedRequests: > 0, MergedDocumentRequests: > 0, SilentMembersLeft: > 0 }
                    and { MergedInvalidRequests: > 0, WritesCanceledInFlight: > 0, OverlappingSessionCalls: > 0 };
    }

    [Fact]
    public void Every_public_method_of_a_view_is_among_the_simulated_reads()
    {
        var methods = typeof(IStateView)
            .Assembly.GetExportedTypes()
            .Where(type => type.IsInterface && type.Name.EndsWith("View", StringComparison.Ordinal))
            .SelectMany(type =>
                type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            )
            .Where(method => !method.IsSpecialName)
            .Where(method => method.Name != nameof(IStateView.GetView))
            .Select(method => $"{method.DeclaringType!.Name}.{method.Name}")
            .ToList();

        Assert.NotEmpty(methods);
        Assert.Empty(methods.Except(StateReads.All.Select(read => read.Name)));
    }

    /// <summary>
    /// This test runs the state machine without a simulated cluster, which is much faster. It can therefore take a
    /// snapshot after about half of the commands, and restore more backups than a full simulation does.
    /// </summary>
    [Fact]
    [Tier(TestTier.Integration)]
    public void The_state_machine_depends_only_on_its_snapshot_and_repeats_no_number_after_restores()
    {
        foreach (var seed in TestSeed.GetSeeds(1, TestRun.ChooseCount(usual: 1, exhaustive: 100)))
        {
            var violation = InvariantViolationException.RunAndCaptureViolation(() =>
                RunWorkloadOnStateMachineOnly(seed)
            );
            Assert.True(violation is null, $"seed {seed}: {violation}");
        }
    }

    /// <summary>
    /// Returns the next setup command that the members of a real cluster would propose at startup, or null if the state
    /// needs no more setup.
    /// </summary>
    private static GeneratedRequest? FindPendingSetupRequest(OrdoState state, long budgetBytes)
    {
        Command? command = state switch
        {
            { ClusterFeatureLevel: < CounterModule.RequiredFeatureLevel } => new RaiseFeatureLevelCommand(
                CounterModule.RequiredFeatureLevel
            ),
            _ when state.Quotas.Memory.Bytes > budgetBytes => new SetBudgetsCommand(budgetBytes),
            _ => null,
        };
        return command is null ? null : new GeneratedRequest(command, SessionRequestId: null, Principal.System);
    }

    private static void RunWorkloadOnStateMachineOnly(ulong seed)
    {
        var random = new SeededRandom(seed);
        var uniquenessChecker = new NumberUniquenessChecker();
        var generator = new CommandGenerator(random, uniquenessChecker)
        {
            IsOnlyWorkload = true,
            MaxBudgetBytes = random.NextInRange(30_000, 150_000),
            MaxDiskBudgetBytes = random.NextInRange(15_000, 120_000),
        };
        var state = new OrdoState(CounterModule.Modules);
        for (var cluster = 0; cluster < 4; cluster++)
        {
            var snapshots = new SnapshotEquivalenceChecker(
                new InMemoryBackup(state).LoadState,
                random,
                reloadChance: 0.5
            );
            var keyChecker = new DocumentKeyChecker(new SimulationCounters());
            var backupAfter = random.NextBool(0.25)
                ? CommandsBetweenRestores
                : random.NextInRange(1, CommandsBetweenRestores);
            InMemoryBackup? backup = null;
            for (var number = 1; number <= CommandsBetweenRestores; number++)
            {
                var (command, session, principal) = FindPendingSetupRequest(state, generator.MaxBudgetBytes)
                    ?? generator.GenerateNextRequest(snapshots.NeverReloadedState);
                var origin = new Origin(new MemberId(1), Incarnation: 1, (ulong)number);
                var timeMs =
                    state.ClusterTimeMs + (random.NextBool(0.002) ? SessionTable.IdleTimeoutMs + 1 : random.Next(100));
                var bytes = new ByteWriter();
                CommandCodec.Encode(bytes, origin, timeMs, session, command, wallClockMs: timeMs + 1, principal);

                var usedBefore = state.Quotas.Memory.UsedBytes - state.Quotas.GetUsage(QuotaResource.Audit).MemoryBytes;
                var auditBefore = AuditChecker.Observe(command, state);
                var result = state.Apply(bytes.WrittenSpan).Result;
                var execution = new CommandExecution(
                    state.Position,
                    new CommandEnvelope(origin, timeMs, session, command),
                    result
                );
                generator.RecordOpenedSession(command, result);
                snapshots.OnCommandApplied(bytes.WrittenSpan, execution, state.Hash);
                foreach (var request in execution.SplitGroup().Prepend(execution))
                {
                    uniquenessChecker.OnCommandApplied(request);
                    keyChecker.OnCommandApplied(request, state.ClusterTimeMs, state.ClusterFeatureLevel);
                }

                AuditChecker.OnCommandApplied(execution, auditBefore, AuditChecker.Observe(command, state));
                BudgetChecker.OnCommandApplied(
                    execution,
                    usedBefore + state.Quotas.GetUsage(QuotaResource.Audit).MemoryBytes,
                    state.Quotas.Memory.UsedBytes,
                    state.Quotas.Memory.Bytes
                );
                backup = number == backupAfter ? new InMemoryBackup(state) : backup;
            }

            state = backup!.LoadState();
            state.VerifyHistory();
            uniquenessChecker.OnRestore(state);
            state.PrepareForRestoredCluster([], nowMs: 0);
        }
    }
}
