using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation.Tests.Lab;

/// <summary>Tests that lab runs are reproducible and that no manual fault violates an invariant.</summary>
public sealed class LabExperimentTests
{
    private const int MemberCount = 5;

    private static readonly string[] HostFaultNames =
    [
        "kill",
        "power",
        "start",
        "silence",
        "freeze",
        "thaw",
        "slow",
        "hang",
        "full",
        "lie",
        "clock",
        "repair",
    ];
    private static readonly string[] LinkFaultNames = ["cut", "mute", "join"];
    private static readonly string[] ClusterFaultNames = ["storm", "calm", "heal"];

    [Fact]
    [Tier(TestTier.Integration)]
    public void Interactive_run_and_replay_of_its_faults_reach_the_same_state()
    {
        var interactive = new LabExperiment(7, MemberCount, new ManualFault(MillisecondsToInstant(5_000), "power-1"));
        RunInSteps(interactive, 1_000, stepMs: 16);
        interactive.ReplaceScheduledFaults([
            new ManualFault(MillisecondsToInstant(500), "power-1"),
            new ManualFault(MillisecondsToInstant(3_500), "start-2"),
        ]); // This cancels the fault at 5,000 ms. The new fault at 500 ms is in the past and is ignored.
        RunInSteps(interactive, 2_000, stepMs: 16);
        interactive.InjectFault("kill-2");
        RunInSteps(interactive, 3_500, stepMs: 3);
        interactive.InjectFault("power-4"); // This fault runs before "start-2", which is also due at 3,500 ms.
        RunInSteps(interactive, 6_000, stepMs: 250);

        ManualFault[] faults =
        [
            new(MillisecondsToInstant(2_000), "kill-2"),
            new(MillisecondsToInstant(3_500), "power-4"),
            new(MillisecondsToInstant(3_500), "start-2"),
        ];
        Assert.Equal(
            RunAndDescribeMembers(interactive, 6_000),
            RunAndDescribeMembers(new LabExperiment(7, MemberCount, faults), 6_000)
        );
        Assert.NotEqual(
            RunAndDescribeMembers(interactive, 6_000),
            RunAndDescribeMembers(new LabExperiment(8, MemberCount, faults), 6_000)
        );
        Assert.Null(interactive.Violation);
        Assert.Equal(4, Assert.Single(interactive.World.Hosts, host => host.Process is null).MemberId.Value);
        Assert.Equal(MemberCount + 1, interactive.World.Counters.ProcessStarts);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Invariants_hold_under_random_manual_faults()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseCount(usual: 2, exhaustive: 12)))
        {
            var random = new SeededRandom(seed);
            var experiment = new LabExperiment(seed, 3 + random.Next(5));
            List<ManualFault> faults = [];
            for (var timeMs = 1_000L; timeMs < 20_000; timeMs += random.NextInRange(10, 1_500))
            {
                experiment.RunUntil(MillisecondsToInstant(timeMs));
                faults.Add(
                    new ManualFault(
                        experiment.World.EventQueue.Now,
                        PickFaultSpec(random, experiment.World.Hosts.Count)
                    )
                );
                experiment.InjectFault(faults[^1].Spec);
            }

            HealAllFaultsAndStartMembers(experiment);
            var positionBefore = experiment.World.Checkers.ReferenceStatePosition;
            experiment.RunUntil(MillisecondsToInstant(40_000));
            Assert.True(
                experiment.Violation is null,
                $"seed {seed}: {experiment.Violation?.Message}; {string.Join(", ", faults)}"
            );
            Assert.True(
                experiment.World.Checkers.ReferenceStatePosition > positionBefore,
                $"seed {seed}: no command was applied after healing. Faults: {string.Join(", ", faults)}"
            );
        }
    }

    [Theory]
    [InlineData("kill")]
    [InlineData("kill-0")]
    [InlineData("kill-6")]
    [InlineData("cut-1-1")]
    [InlineData("feed-3")]
    [InlineData("")]
    public void Rejects_an_invalid_fault_and_lists_the_valid_ones(string spec)
    {
        var experiment = new LabExperiment(1, MemberCount);
        Assert.Contains(
            "Examples: kill-1, ",
            Assert.Throws<FormatException>(() => experiment.InjectFault(spec)).Message,
            StringComparison.Ordinal
        );
        Assert.Throws<FormatException>(() => new LabExperiment(1, MemberCount, new ManualFault(default, spec)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    public void Rejects_a_cluster_size_outside_3_to_7(int members) =>
        Assert.Throws<FormatException>(() => new LabExperiment(1, members));

    private static void HealAllFaultsAndStartMembers(LabExperiment experiment)
    {
        experiment.InjectFault("calm");
        experiment.InjectFault("heal");
        foreach (var host in experiment.World.Hosts)
        {
            experiment.InjectFault($"repair-{host.MemberId}");
            experiment.InjectFault($"thaw-{host.MemberId}");
            experiment.InjectFault($"start-{host.MemberId}");
        }
    }

    private static string PickFaultSpec(SeededRandom random, int members)
    {
        var member = random.Next(members) + 1;
        return random.Next(10) switch
        {
            < 6 => $"{HostFaultNames[random.Next(HostFaultNames.Length)]}-{member}",
            < 9 => $"{LinkFaultNames[random.Next(LinkFaultNames.Length)]}-{member}-{(member % members) + 1}",
            _ => ClusterFaultNames[random.Next(ClusterFaultNames.Length)],
        };
    }

    private static void RunInSteps(LabExperiment experiment, long untilMs, int stepMs)
    {
        while (experiment.World.EventQueue.Now < MillisecondsToInstant(untilMs))
        {
            var next = experiment.World.EventQueue.Now + TimeSpan.FromMilliseconds(stepMs);
            experiment.RunUntil(next < MillisecondsToInstant(untilMs) ? next : MillisecondsToInstant(untilMs));
        }
    }

    private static string RunAndDescribeMembers(LabExperiment experiment, long ms)
    {
        experiment.RunUntil(MillisecondsToInstant(ms));
        return string.Join(
            '\n',
            experiment.World.Hosts.Select(host =>
                host.ProcessWithStartedMember?.Member is { } member
                    ? $"{member.Raft.Role} {member.Raft.Term} {member.Raft.LastIndex} {member.State.Position} {member.State.Hash}"
                    : "down"
            )
        );
    }

    private static Instant MillisecondsToInstant(long ms) => new(1000 * ms);
}
