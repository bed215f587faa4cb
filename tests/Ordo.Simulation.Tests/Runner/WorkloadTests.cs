using System.Reflection;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>The generated workload covers every command and read, and the state machine passes its checkers.</summary>
public sealed class WorkloadTests
{
    private const int CommandsPerCluster = 400;

    [Fact]
    public void Simulated_clusters_apply_every_kind_of_command_between_restarts_and_restores()
    {
        var missing = Enum.GetValues<CommandKind>().ToHashSet();
        var counters = new Counters();
        for (ulong seed = 1; seed <= 10 && !IsComplete(); seed++)
        {
            var profile = SeedProfile.Draw(new SeededRandom(seed), "restarts") with { HasRandomClients = true };
            var world = new Simulation.World(seed, profile) { OnExecuted = Note };
            var violation = Violation.In(world.Run);
            Assert.True(violation is null, $"seed {seed}: {violation}");
            counters.Add(world.Counters);
        }

        Assert.True(
            missing.Count == 0,
            $"Never applied with success: {string.Join(", ", missing)}. Add it to {nameof(CommandGenerator)}."
        );
        Assert.True(IsComplete(), "No member restarted from a snapshot, or no request met a fence.");

        bool IsComplete() => missing.Count == 0 && counters is { RestartsFromSnapshot: > 0, RequestsFenced: > 0 };

        void Note(Execution execution)
        {
            if (execution.Result.Status == CommandStatus.Ok)
            {
                missing.Remove(execution.Envelope.Command.Kind);
            }
        }
    }

    [Fact]
    public void Every_public_method_of_a_table_is_among_the_simulated_reads()
    {
        var methods = typeof(OrdoState)
            .GetProperties()
            .Select(property => property.PropertyType)
            .Where(type => type.IsAssignableTo(typeof(IStateFeature)))
            .SelectMany(type =>
                type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            )
            .Where(method => !method.IsSpecialName)
            .Select(method => $"{method.DeclaringType!.Name}.{method.Name}")
            .ToList();

        Assert.NotEmpty(methods);
        Assert.Empty(methods.Except(StateReads.All.Select(read => read.Name)));
    }

    /// <summary>
    /// Without a cluster, there is time for a snapshot after every other command and for more restores.
    /// </summary>
    [Fact]
    public void The_state_machine_depends_only_on_its_snapshot_and_repeats_no_number_after_restores()
    {
        foreach (var seed in TestSeed.Range(1, TestRun.Rounds(defaultTier: 5, higherTiers: 100)))
        {
            var violation = Violation.In(() => RunWithoutCluster(seed));
            Assert.True(violation is null, $"seed {seed}: {violation}");
        }
    }

    /// <summary>
    /// Returns what the members of a cluster would propose first, or null once that has been applied.
    /// </summary>
    private static GeneratedRequest? NextSetupRequest(OrdoState state)
    {
        const long topicBytes = 300;
        Command? command = state switch
        {
            { Level.Now: < FeatureLevel.Known } => new RaiseLevelCommand(FeatureLevel.Known),
            { Quotas.Current.TopicBytes: > topicBytes } => new SetQuotasCommand(
                Quotas.Default with
                {
                    TopicBytes = topicBytes,
                }
            ),
            _ => null,
        };
        return command is null ? null : new GeneratedRequest(command, Session: null, Principal.System);
    }

    private static void RunWithoutCluster(ulong seed)
    {
        var random = new SeededRandom(seed);
        var numbers = new NumbersStayUnique();
        var generator = new CommandGenerator(random, numbers);
        var state = new OrdoState();
        for (var cluster = 0; cluster < 4; cluster++)
        {
            var snapshots = new SnapshotDeterminesState(new Backup(state).Load, random, reloadChance: 0.5);
            var backupAfter = random.Chance(0.25) ? CommandsPerCluster : random.Between(1, CommandsPerCluster);
            Backup? backup = null;
            for (var number = 1; number <= CommandsPerCluster; number++)
            {
                var (command, session, principal) = NextSetupRequest(state) ?? generator.Next(snapshots.Readable);
                var origin = new Origin(new MemberId(1), Boot: 1, (ulong)number);
                var timeMs = state.TimeMs + (random.Chance(0.002) ? SessionTable.IdleMs + 1 : random.Below(100));
                var bytes = new ByteWriter();
                CommandCodec.Encode(bytes, origin, timeMs, session, command, clockMs: timeMs + 1, principal);

                var result = state.Apply(bytes.Written).Result;
                var execution = new Execution(
                    state.Position,
                    new CommandEnvelope(origin, timeMs, session, command),
                    result
                );
                generator.OnResult(command, result);
                snapshots.OnApplied(bytes.Written, execution, state.Hash);
                numbers.OnApplied(execution);
                backup = number == backupAfter ? new Backup(state) : backup;
            }

            state = backup!.Load();
            numbers.OnRestore(state);
            state.BeginAnew([], nowMs: 0);
        }
    }
}
