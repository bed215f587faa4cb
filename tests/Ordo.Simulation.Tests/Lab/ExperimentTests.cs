using Ordo.Primitives;

namespace Ordo.Simulation.Tests.Lab;

/// <summary>
/// Whatever faults a visitor of the lab injects, the promises hold, and each moment can be seen again.
/// </summary>
public sealed class ExperimentTests
{
    private const int Members = 5;

    private static readonly string[] Verbs =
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
        "mend",
    ];
    private static readonly string[] VerbsOfTwo = ["cut", "mute", "join"];
    private static readonly string[] VerbsOfAll = ["storm", "calm", "heal"];

    [Fact]
    public void The_same_faults_bring_the_same_moment_however_it_was_watched()
    {
        var watched = new Experiment(7, Members, new ManualFault(At(5_000), "power-1"));
        RunInSteps(watched, 1_000, stepMs: 16);
        watched.Expect([new ManualFault(At(500), "power-1"), new ManualFault(At(3_500), "start-2")]); // Nothing else any more, and the first is past.
        RunInSteps(watched, 2_000, stepMs: 16);
        watched.Inject("kill-2");
        RunInSteps(watched, 3_500, stepMs: 3);
        watched.Inject("power-4"); // Before what waits for the same instant.
        RunInSteps(watched, 6_000, stepMs: 250);

        ManualFault[] faults = [new(At(2_000), "kill-2"), new(At(3_500), "power-4"), new(At(3_500), "start-2")];
        Assert.Equal(Picture(watched, 6_000), Picture(new Experiment(7, Members, faults), 6_000));
        Assert.NotEqual(Picture(watched, 6_000), Picture(new Experiment(8, Members, faults), 6_000));
        Assert.Null(watched.Broken);
    }

    [Fact]
    public void Promises_hold_whatever_a_visitor_injects()
    {
        foreach (var seed in TestSeed.Range(0, TestRun.Rounds(defaultTier: 4, higherTiers: 12)))
        {
            var random = new SeededRandom(seed);
            var experiment = new Experiment(seed, 3 + random.Below(5));
            List<ManualFault> faults = [];
            for (var at = 1_000L; at < 20_000; at += random.Between(10, 1_500))
            {
                experiment.RunUntil(At(at));
                faults.Add(new ManualFault(experiment.World.Events.Now, Draw(random, experiment.World.Hosts.Count)));
                experiment.Inject(faults[^1].What);
            }

            Calm(experiment);
            var before = experiment.World.Checks.Position;
            experiment.RunUntil(At(40_000));
            Assert.True(
                experiment.Broken is null,
                $"seed {seed}: {experiment.Broken?.Message}; {string.Join(", ", faults)}"
            );
            Assert.True(
                experiment.World.Checks.Position > before,
                $"seed {seed}: nothing happens any more; {string.Join(", ", faults)}"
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
    public void What_cannot_be_done_says_what_can(string what)
    {
        var experiment = new Experiment(1, Members);
        Assert.Contains(
            "There are: kill-1, ",
            Assert.Throws<FormatException>(() => experiment.Inject(what)).Message,
            StringComparison.Ordinal
        );
        Assert.Throws<FormatException>(() => new Experiment(1, Members, new ManualFault(default, what)));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(8)]
    public void A_cluster_has_a_size_that_can_be_looked_at(int members) =>
        Assert.Throws<FormatException>(() => new Experiment(1, members));

    /// <summary>Everything is mended, and all members run.</summary>
    private static void Calm(Experiment experiment)
    {
        experiment.Inject("calm");
        experiment.Inject("heal");
        foreach (var host in experiment.World.Hosts)
        {
            experiment.Inject($"mend-{host.Id}");
            experiment.Inject($"thaw-{host.Id}");
            experiment.Inject($"start-{host.Id}");
        }
    }

    private static string Draw(SeededRandom random, int members)
    {
        var one = random.Below(members) + 1;
        return random.Below(10) switch
        {
            < 6 => $"{Verbs[random.Below(Verbs.Length)]}-{one}",
            < 9 => $"{VerbsOfTwo[random.Below(VerbsOfTwo.Length)]}-{one}-{(one % members) + 1}",
            _ => VerbsOfAll[random.Below(VerbsOfAll.Length)],
        };
    }

    private static void RunInSteps(Experiment experiment, long untilMs, int stepMs)
    {
        while (experiment.World.Events.Now < At(untilMs))
        {
            var next = experiment.World.Events.Now + TimeSpan.FromMilliseconds(stepMs);
            experiment.RunUntil(next < At(untilMs) ? next : At(untilMs));
        }
    }

    private static string Picture(Experiment experiment, long ms)
    {
        experiment.RunUntil(At(ms));
        return string.Join(
            '\n',
            experiment.World.Hosts.Select(host =>
                host.Serving?.Member is { } member
                    ? $"{member.Order.Role} {member.Order.Term} {member.Order.LastIndex} {member.State.Position} {member.State.Hash}"
                    : "down"
            )
        );
    }

    private static Instant At(long ms) => new(1000 * ms);
}
